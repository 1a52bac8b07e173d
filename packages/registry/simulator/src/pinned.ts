/**
 * Some of the seeds that found a bug. A seed stops reproducing its bug when faults or workload change, so each bug also
 * has a directed test.
 */
export interface Pinned {
  readonly seed: string
  /** Number of nodes; drawn by the seed if undefined. */
  readonly nodes?: number
  /** Description of the bug. */
  readonly found: string
}

export const PINNED: readonly Pinned[] = [
  {
    seed: '58',
    found: 'the checker counted a repeated claim of a handle as a write',
  },
  { seed: '38', found: 'a node that started with a wrong clock kept operations that its peers rejected (C7)' },
  { seed: '42', found: 'the same bug with the fast profile' },
  { seed: '62', found: 'the checker missed a restart that took less than a second (L5a)' },
  { seed: '19', found: 'no operator removed the lost member for which nodes without data waited (S4b)' },
  { seed: '66', found: 'a node kept the beat of a second process to itself while others suspected the entity (U5a)' },
  {
    seed: '542',
    found: 'the checker expected a word in a copied filter 0.2 s after the entity had moved (F2)',
  },
  {
    seed: '20085',
    found: 'the checker ignored the room reserved for timers in a full inbox',
  },
  {
    seed: '30050',
    found: 'a resumed node compared its clock with an outdated clock reading of its peer',
  },
  {
    seed: '31407',
    found: 'the checker measured the threshold from a delayed response instead of the acceptance of the beat (L5)',
  },
  {
    seed: '42185',
    found: 'the checker ignored a goodbye whose response still waited for the disk (I3)',
  },
  {
    seed: '42410',
    found: 'the checker counted a claim as a write although gossip had already delivered it (N1)',
  },
  {
    seed: '71018',
    nodes: 5,
    found: 'a new node without gossip requested beats only once (L7)',
  },
  {
    seed: '71159',
    nodes: 5,
    found: 'the checker expected a beat in the store although a sync had replaced its registration (S5)',
  },
  {
    seed: '71216',
    nodes: 5,
    found: 'a node removed operations as soon as the members that contradicted its clock were gone (C7a)',
  },
  { seed: '8621017', found: 'the node with the connection never learned of a false report (U3a)' },
  { seed: '6997227', found: 'the beat of a slow clock seemed to be from before the restart of its node (U5)' },
  { seed: '1354250', found: 'the checker expected true time from a node whose clock was 55 minutes behind (M4)' },
  { seed: '8397773', found: 'the checker expected the entries of a disk that was erased before the sync (S4b)' },
  { seed: '5632131', found: 'a restarted node believed a report whose refutation it had missed (U3b)' },
  { seed: '5632281', found: 'the checker expected a tombstone that its node had removed as from the future (C7a)' },
  { seed: '3544165', found: 'the checker missed a jump of the clock just before a false report of silence (L6, C5)' },
  { seed: '9525063', found: 'the checker missed a beat that counted while it waited for a failing disk (L2, L7)' },
  { seed: '270109018', found: 'the checkers expected a node to fetch a purged tombstone from the future (T6, C7a)' },
]
