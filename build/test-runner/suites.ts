// The test suites, in the order of the queue. Their names match the vitest projects and the files' suffixes.

export interface Suite {
  readonly name: 'e2e' | 'cluster' | 'unit' | 'loopback'
  /** Scripts that install what the suite needs. */
  readonly setUp: readonly string[]
}

const PYTHON = 'e2e/clients/main.ts'
const BROKER = 'e2e/broker/main.ts'
const GPU_DRIVER = 'e2e/gpu/main.ts'
const BROWSER = 'e2e/browser/main.ts'

/**
 * The e2e tests take longest and often wait. The unit and cluster tests fill those gaps at a lower priority.
 * The loopback tests have real deadlines, so they come last, when the cluster is usually gone.
 */
export const SUITES: readonly Suite[] = [
  { name: 'e2e', setUp: ['e2e/cluster/main.ts tools', BROWSER] },
  { name: 'unit', setUp: [PYTHON, BROKER, GPU_DRIVER] },
  { name: 'cluster', setUp: ['e2e/cluster/main.ts tools --for apiserver', 'e2e/prometheus/main.ts'] },
  { name: 'loopback', setUp: [PYTHON, BROKER, GPU_DRIVER, BROWSER] },
]

/** Returns the vitest project of a test file. */
export function getSuiteName(file: string): string {
  return /\.(loopback|cluster|e2e|oracle)\.test\.ts$/.exec(file)?.[1] ?? 'unit'
}

/** `make test` skips slow files, unless you name them with `make test T=PATH`. No other command skips them. */
export function isSlow(file: string): boolean {
  return /\.slow(\.\w+)?\.test\.ts$/.test(file)
}
