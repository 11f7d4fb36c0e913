// The test suites and their order. Suite names match the vitest projects. The "checks" suite runs make targets and
// counts each target as one test.

export const CHECKS = 'checks'

export type SuiteName = typeof CHECKS | VitestSuite['name']

export interface VitestSuite {
  readonly name: 'unit' | 'loopback' | 'cluster' | 'e2e'
  readonly files: string
  /** Setup scripts to run before the suite. */
  readonly prepare: readonly (readonly string[])[]
  readonly limitMinutes: number
}

const PYTHON = ['e2e/clients/main.ts']
/** Only loopback tests need the broker. It is downloaded early, while other suites wait for their clusters. */
const BROKER = ['e2e/broker/main.ts']
const GPU_DRIVER = ['e2e/gpu/main.ts']
const BROWSER = ['e2e/browser/main.ts']
const API_SERVER = ['e2e/cluster/main.ts', 'tools', '--for', 'apiserver']
const PROMETHEUS = ['e2e/prometheus/main.ts']
const WHOLE_CLUSTER = ['e2e/cluster/main.ts', 'tools']
const IMAGES = ['build/images/build.ts']
const TRAINER_IMAGE = ['e2e/images/trainer/main.ts']

export const CHECK_LIMIT_MINUTES = 30
export const PREPARE_LIMIT_MINUTES = 45

export const SUITES: readonly VitestSuite[] = [
  { name: 'unit', files: '**/*.test.ts', prepare: [PYTHON, BROKER, GPU_DRIVER], limitMinutes: 50 },
  { name: 'cluster', files: '**/*.cluster.test.ts', prepare: [API_SERVER, PROMETHEUS], limitMinutes: 40 },
  {
    name: 'e2e',
    files: '**/*.e2e.test.ts',
    prepare: [WHOLE_CLUSTER, IMAGES, TRAINER_IMAGE, BROWSER],
    limitMinutes: 75,
  },
  {
    name: 'loopback',
    files: '**/*.loopback.test.ts',
    prepare: [PYTHON, BROKER, GPU_DRIVER, BROWSER],
    limitMinutes: 40,
  },
]

interface Stage {
  readonly suites: readonly SuiteName[]
  /** Suites that run concurrently at a lower CPU priority. */
  readonly background: readonly SuiteName[]
}

/** Cluster and e2e tests mostly wait, so CPU-bound suites run alongside. Timing-sensitive loopback tests run alone. */
export const STAGES: readonly Stage[] = [
  { suites: ['cluster', 'e2e'], background: [CHECKS, 'unit'] },
  { suites: ['loopback'], background: [] },
]
