/** What happened on a node. */
export interface Said {
  readonly kind: 'train' | 'accepted' | 'evaluated' | 'heard' | 'serves' | 'trouble'
  readonly node: string
  /** Of training; of what an agent serves, the version. */
  readonly number: number
  /** What the trouble is. */
  readonly detail: string
  /** Time of day. */
  readonly atMs: number
}
