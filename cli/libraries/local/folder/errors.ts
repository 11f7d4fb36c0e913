import { type Finding, formatFinding } from './finding.ts'

/** A campaign folder failed validation. `lines` has one message per problem. */
export class InvalidFolderError extends Error {
  override readonly name = 'InvalidFolderError'
  readonly lines: readonly string[]
  readonly findings: readonly Finding[]

  /** A string is a problem that has no place in a manifest. */
  constructor(problems: readonly (string | Finding)[]) {
    const lines = problems.map((problem) => (typeof problem === 'string' ? problem : formatFinding(problem)))
    super(lines.join('\n'))
    this.lines = lines
    this.findings = problems.map((problem) => (typeof problem === 'string' ? { message: problem } : problem))
  }
}

export class SelectorConflictError extends InvalidFolderError {
  constructor() {
    super([
      'cannot generate labels that match every nodeSelector in these manifests; add a Node manifest with metadata.name and metadata.labels for each device',
    ])
  }
}
