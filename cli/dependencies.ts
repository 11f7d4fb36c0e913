/** Process-level dependencies, which main.ts injects into the commands. */
export interface Dependencies {
  /** Entry module of every worker thread and child process. */
  readonly entry: URL
  /** Environment variables. Child processes inherit changes to this object. */
  readonly environment: Record<string, string | undefined>
  readonly now: () => number
  /** Uniform in [0, 1). */
  readonly random: () => number
}
