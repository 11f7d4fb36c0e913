/** A campaign folder failed validation. `lines` has one message per problem. */
export class InvalidFolderError extends Error {
  override readonly name = 'InvalidFolderError'
  readonly lines: readonly string[]

  constructor(lines: readonly string[]) {
    super(lines.join('\n'))
    this.lines = lines
  }
}

export class SelectorConflictError extends InvalidFolderError {
  constructor() {
    super([
      'cannot generate labels that match every nodeSelector in these manifests; add a Node manifest with metadata.name and metadata.labels for each device',
    ])
  }
}
