// The four suites, selected by file name (see CONTRIBUTING.md). Unit tests open no sockets; loopback tests exercise a
// protocol on localhost; cluster tests use a real kube-apiserver; e2e tests use a full cluster. Oracle tests
// check that the fault suites detect broken programs, and run with them in `make faults`.
import { configDefaults, defineConfig } from 'vitest/config'
import { SOFTWARE_GPU } from './e2e/gpu/environment.ts'
import { COMPILE_CACHE_ENV } from './lib/process/testing/bundles.ts'

const seconds = (n: number): number => n * 1000
const minutes = (n: number): number => seconds(60 * n)

const suffixed = (suffix: string): string[] => [`**/*.${suffix}.test.ts`]
const OTHER_SUITES = ['loopback', 'cluster', 'e2e', 'oracle'].flatMap(suffixed)
const EXCLUDED = [...configDefaults.exclude, '.tributary/**', 'dist/**']
const SETUP = ['./build/test-runner/seed.ts', './build/test-runner/compile-cache.ts']

/** Node.js loads the sources itself. Vite's runner slows every call across modules, and bypasses the compile cache. */
const NATIVE_IMPORTS = { viteModuleRunner: false, nodeLoader: false }

/** Generous poll timeout: a loaded machine can stall for many seconds, which must not fail a test. */
const LONG_POLL = { timeout: seconds(90) }

export default defineConfig({
  test: {
    projects: [
      {
        test: {
          name: 'unit',
          experimental: NATIVE_IMPORTS,
          include: ['**/*.test.ts'],
          exclude: [...EXCLUDED, ...OTHER_SUITES],
          setupFiles: ['./build/test-runner/no-sockets.ts', ...SETUP],
          env: { ...COMPILE_CACHE_ENV, ...SOFTWARE_GPU },
          // Test files share a worker process, because reloading modules for each file dominated the run time.
          isolate: false,
          // One worker per CPU, because these tests are CPU-bound.
          maxWorkers: '100%',
          // `make test` runs this suite at low priority, so it stalls while the e2e cluster trains.
          testTimeout: minutes(6),
          hookTimeout: minutes(6),
          expect: { poll: LONG_POLL },
        },
      },
      {
        test: {
          name: 'loopback',
          experimental: NATIVE_IMPORTS,
          include: suffixed('loopback'),
          exclude: EXCLUDED,
          globalSetup: './build/test-runner/bundles.ts',
          setupFiles: SETUP,
          env: { ...COMPILE_CACHE_ENV, ...SOFTWARE_GPU },
          // These tests mostly wait for child processes, so one worker per CPU would leave the CPUs idle.
          maxWorkers: 3,
          sequence: { groupOrder: 1 },
          testTimeout: minutes(4),
          hookTimeout: minutes(2),
          expect: { poll: LONG_POLL },
        },
      },
      {
        test: {
          name: 'oracle',
          experimental: NATIVE_IMPORTS,
          include: suffixed('oracle'),
          exclude: EXCLUDED,
          setupFiles: SETUP,
          env: COMPILE_CACHE_ENV,
          fileParallelism: false,
          expect: { poll: LONG_POLL },
        },
      },
      {
        test: {
          name: 'cluster',
          experimental: NATIVE_IMPORTS,
          include: suffixed('cluster'),
          exclude: EXCLUDED,
          setupFiles: SETUP,
          env: COMPILE_CACHE_ENV,
          fileParallelism: false,
          testTimeout: minutes(3),
          hookTimeout: minutes(5),
        },
      },
      {
        test: {
          name: 'e2e',
          experimental: NATIVE_IMPORTS,
          include: suffixed('e2e'),
          exclude: EXCLUDED,
          // Test files can run in parallel, because they do not share a cluster and spend most of their time waiting.
          maxWorkers: 2,
          sequence: { groupOrder: 2 },
          testTimeout: minutes(20),
          hookTimeout: minutes(30),
        },
      },
    ],
  },
})
