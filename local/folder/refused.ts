/** A campaign folder failed validation. `lines` has one message per problem. */
export class FolderRefused extends Error {
  override readonly name = 'FolderRefused'
  readonly lines: readonly string[]

  constructor(lines: readonly string[]) {
    super(lines.join('\n'))
    this.lines = lines
  }
}
