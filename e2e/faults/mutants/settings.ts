// Types exchanged between the mutation test runner and its trial processes.

export interface TrialSettings {
  /** The mutant's name. An unknown name selects the unmodified operator. */
  mutant: string
  kubeconfig: string
  /** Path of the file with the unmodified operator's golden runs. */
  golden: string
  /** Distinguishes this trial's namespaces from those of other trials. */
  prefix: string
  /** Maximum number of plans to run. */
  plans: number
  patienceMs: number
  requestTimeoutMs: number
}

export interface Outcome {
  plans: number
  /** The plan that failed; absent if the mutant survived. */
  killedBy?: string
  how?: string
}
