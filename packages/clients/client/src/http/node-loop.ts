/** Sends one request to one node after another. The client and the bridge for editors both choose their node here. */

export type NodeAttempt<Value, Failure> =
  /** The node has dealt with the request. Its refusal can be an answer, too. */
  | { readonly outcome: 'answered'; readonly value: Value }
  | {
      readonly outcome: 'failed'
      readonly failure: Failure
      /** False only with proof: no byte was written to a socket, or the node says that it has done nothing. */
      readonly mayHaveRun: boolean
      /** The fault lies with this node, so another one may do better. */
      readonly isOfNode: boolean
    }

export type NodeResult<Value, Failure> = {
  /** Of all failed attempts, in their order. */
  readonly failures: readonly Failure[]
  /** One of the failed attempts may have run. */
  readonly mayHaveRun: boolean
} & (
  | { readonly outcome: 'answered'; readonly value: Value }
  /** After this failure, it was useless or unsafe to go on. */
  | { readonly outcome: 'stopped'; readonly failure: Failure }
  /** No node is left, or no time. */
  | { readonly outcome: 'exhausted' }
)

export interface NodeRequest<Node, Value, Failure> {
  /** It does no harm if the request runs twice. */
  readonly isRepeatable: boolean
  /** Asked before each attempt. */
  hasTime?(): boolean
  /** What it throws ends the loop, and reaches the caller. */
  attempt(node: Node): Promise<NodeAttempt<Value, Failure>>
}

export class NodeLoop<Node> {
  readonly nodes: readonly Node[]
  #at = 0

  constructor(nodes: readonly Node[]) {
    this.nodes = nodes
  }

  /** All nodes, in the order in which the next request tries them. */
  get inOrder(): readonly Node[] {
    return [...this.nodes.slice(this.#at), ...this.nodes.slice(0, this.#at)]
  }

  /** Lets the next request begin at this node, if it is one of the list. */
  prefer(node: Node): void {
    if (this.nodes.includes(node)) this.#at = this.nodes.indexOf(node)
  }

  /** Lets the next request begin after this node, unless it already begins elsewhere. */
  leave(node: Node): void {
    if (this.nodes[this.#at] === node) this.#at = (this.#at + 1) % this.nodes.length
  }

  /** Tries each node at most once. */
  async send<Value, Failure>(request: NodeRequest<Node, Value, Failure>): Promise<NodeResult<Value, Failure>> {
    const failures: Failure[] = []
    let mayHaveRun = false
    for (const node of this.inOrder) {
      if (request.hasTime?.() === false) break
      const attempt = await request.attempt(node)
      if (attempt.outcome === 'answered') {
        this.prefer(node)
        return { ...attempt, failures, mayHaveRun }
      }
      failures.push(attempt.failure)
      mayHaveRun ||= attempt.mayHaveRun
      // The next answer can be a stream of hours, and other requests must avoid this node meanwhile.
      if (attempt.isOfNode) this.leave(node)
      if (!attempt.isOfNode || (attempt.mayHaveRun && !request.isRepeatable))
        return { outcome: 'stopped', failure: attempt.failure, failures, mayHaveRun }
    }
    return { outcome: 'exhausted', failures, mayHaveRun }
  }
}
