// The suites, selected by file name (see CONTRIBUTING.md). Unit tests open no sockets; loopback tests exercise a
// protocol on localhost; cluster tests use a real kube-apiserver; e2e tests use a full cluster. Oracle tests
// check that the fault suites detect broken programs, or run the programs of older releases; `make faults` runs them.
// `.slow` in a file's name does not change its suite. It only makes `make test` skip the file.
import { availableParallelism } from 'node:os'
import { configDefaults, defineConfig } from 'vitest/config'
import { Queue } from './build/test-runner/queue.ts'
import { createPool } from './build/test-runner/worker.ts'
import { SOFTWARE_GPU } from './e2e/gpu/environment.ts'
import { COMPILE_CACHE_ENV } from './libraries/util/process/testing/bundles.ts'

const seconds = (n: number): number => n * 1000
const minutes = (n: number): number => seconds(60 * n)

const suffixed = (suffix: string): string[] => [`**/*.${suffix}.test.ts`]
const OTHER_SUITES = ['loopback', 'cluster', 'e2e', 'oracle'].flatMap(suffixed)
const EXCLUDED = [...configDefaults.exclude, '.tributary/**', 'dist/**']
const SETUP = ['./build/test-runner/seed.ts', './build/test-runner/compile-cache.ts']
const BUNDLES = './build/test-runner/bundles.ts'

/** Generous poll timeout: a loaded machine can stall for many seconds, which must not fail a test. */
const LONG_POLL = { timeout: seconds(90) }

// Kubernetes, Helm and esbuild are Go programs. They need a third less processor time if they collect garbage less often.
// eslint-disable-next-line tributary/no-restricted-syntax -- the global setup and all workers inherit it
process.env['GOGC'] ??= '400'

const COMMON = {
  // Node.js loads the sources itself. Vite's runner slows every call across modules, and bypasses the compile cache.
  experimental: { viteModuleRunner: false, nodeLoader: false },
  exclude: EXCLUDED,
  // Do not clear mocks between tests, because a spy on a shared server must keep the calls of all tests.
  clearMocks: false,
  pool: createPool(),
  setupFiles: SETUP,
  env: COMPILE_CACHE_ENV,
  // Many tests wait for child processes, so one worker per processor would leave processors idle.
  maxWorkers: availableParallelism() + 1,
}

/** For suites that run beside the e2e cluster. At nice 5 a process still gets a third of the normal share. */
const LOW_PRIORITY = createPool(5)

const SHARED_WORKERS = { isolate: false, setupFiles: ['./build/test-runner/leftovers.ts', ...SETUP] }

const CLUSTER = { ...COMMON, globalSetup: BUNDLES, testTimeout: minutes(6), hookTimeout: minutes(6) }

/** These files fail if a request of the product times out, so they run alone, after all others. */
const EXCLUSIVE = [
  'bench/fleet/fleet.slow.cluster.test.ts',
  'e2e/faults/reconcilers/reconcilers.slow.cluster.test.ts',
]

export default defineConfig({
  test: {
    sequence: { sequencer: Queue },
    projects: [
      {
        test: {
          ...COMMON,
          name: 'unit',
          include: ['**/*.test.ts'],
          exclude: [...EXCLUDED, ...OTHER_SUITES],
          setupFiles: ['./build/test-runner/no-sockets.ts', ...SETUP],
          env: { ...COMPILE_CACHE_ENV, ...SOFTWARE_GPU },
          // Test files share a worker process, because reloading modules for each file dominated the run time.
          isolate: false,
          pool: LOW_PRIORITY,
          testTimeout: minutes(6),
          hookTimeout: minutes(6),
          expect: { poll: LONG_POLL },
        },
      },
      {
        test: {
          ...COMMON,
          ...SHARED_WORKERS,
          name: 'loopback',
          include: suffixed('loopback'),
          globalSetup: BUNDLES,
          env: { ...COMPILE_CACHE_ENV, ...SOFTWARE_GPU },
          testTimeout: minutes(4),
          hookTimeout: minutes(2),
          expect: { poll: LONG_POLL },
        },
      },
      {
        test: {
          ...COMMON,
          name: 'oracle',
          include: suffixed('oracle'),
          fileParallelism: false,
          hookTimeout: minutes(15),
          expect: { poll: LONG_POLL },
        },
      },
      {
        test: {
          ...CLUSTER,
          ...SHARED_WORKERS,
          name: 'cluster',
          pool: LOW_PRIORITY,
          include: suffixed('cluster'),
          exclude: [...EXCLUDED, ...EXCLUSIVE],
        },
      },
      { test: { ...CLUSTER, name: 'exclusive', include: EXCLUSIVE, fileParallelism: false } },
      {
        test: {
          ...COMMON,
          name: 'e2e',
          include: suffixed('e2e'),
          globalSetup: BUNDLES,
          // More scenarios at once would only make each of them slower.
          maxConcurrency: 3,
          testTimeout: minutes(20),
          hookTimeout: minutes(60),
        },
      },
    ],
  },
})
