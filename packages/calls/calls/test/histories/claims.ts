/** Checks the five claims from outside: by what callers ask, what leaves a node, and what servers run. */
export class Claims {
  violations = []
  /** By id. */
  calls = new Map()
  #replaced = new Set()

  fail(claim, what) {
    this.violations.push({ claim, what })
  }

  onAsked(asked) {
    const call = { id: `call-${this.calls.size}`, ...asked, runs: 0, tries: [], replaced: new Set(this.#replaced) }
    this.calls.set(call.id, call)
    return call
  }

  onReplaced(key) {
    this.#replaced.add(key)
  }

  onSent(id, rules) {
    const call = this.calls.get(id)
    if (call === undefined) return
    const { disabled, only } = rules.get(call.service) ?? {}
    call.isForbidden = ['', call.tool].includes(disabled) || (only !== undefined && !call.caller.teams.includes(only))
  }

  onRun(id, account) {
    const call = this.calls.get(id)
    if (++call.runs > 1) this.fail('once', `${id} ran twice`)
    if (!account?.startsWith(`${call.caller.subject}-`) || call.replaced.has(account))
      this.fail('account', `${id} of ${call.caller.subject} ran as ${account}`)
    if (call.isForbidden) this.fail('rule', `${id} ran against a rule that its node knew`)
  }

  /** Takes each try of a call. */
  onTry(call, { ok, code, ran }) {
    call.tries.push(ok ? 'ok' : `${code} ${ran}`)
    if (!ok && ran !== 'no' && ran !== 'maybe')
      this.fail('ran', `${code} of ${call.id} does not say whether it has run`)
  }

  onAnswer(call, outcome, body) {
    call.outcome = outcome
    // At its own address, the error of a server is its answer.
    if (outcome === 'ok' && !call.hasFault && !body.includes(`"${call.id}"`))
      this.fail('answer', `${call.id} got ${body}`)
  }

  onEnd() {
    for (const { id, outcome, runs, tries } of this.calls.values()) {
      if (outcome === undefined) this.fail('answer', `${id} got no answer`)
      // Only now is it certain that no request is still on its way to a server.
      else if (runs > 0 && tries.at(-1).endsWith(' no')) this.fail('ran', `${id} has run, and got ${tries}`)
    }
  }
}
