/** The releases, oldest first, as in docs/compatibility.md. Two call themselves 0.1.0, so their commits name them. */
export const RELEASES = [
  { name: '6e4ca93', version: '0.1.0', commit: '6e4ca93', storeFormat: 1 },
  { name: 'b0feae96', version: '0.1.0', commit: 'b0feae96', storeFormat: 2 },
  { name: '0.2.0', version: '0.2.0', commit: 'd1141ed4', storeFormat: 3 },
  { name: '0.3.0', version: '0.3.0', commit: '531c6c29', storeFormat: 4 },
  { name: '0.4.0', version: '0.4.0', commit: '39401469', storeFormat: 5 },
] as const

export type Release = (typeof RELEASES)[number]
