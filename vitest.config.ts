// The four suites, told apart by file name (docs: CONTRIBUTING.md). A unit test opens no socket; a loopback test speaks
// to itself because a protocol is its subject; a cluster test has a real kube-apiserver; a story has a whole cluster.
import { configDefaults, defineConfig } from 'vitest/config'
import { SOFTWARE_GPU } from './e2e/gpu/environment.ts'
import { COMPILED_ONCE } from './federation/process/testing/startable.ts'

const seconds = (n: number): number => n * 1000
const minutes = (n: number): number => seconds(60 * n)

const suffixed = (suffix: string): string[] => [`**/*.${suffix}.test.ts`]
const OTHER_SUITES = ['loopback', 'cluster', 'story'].flatMap(suffixed)
const NEVER = [...configDefaults.exclude, '.tributary/**', 'dist/**']
const SEEDED = './e2e/suites/seed.ts'

/** A busy machine stands still for many seconds: a test that waits for something fails only when it does not come at all. */
const PATIENT = { timeout: seconds(90) }

export default defineConfig({
  test: {
    projects: [
      {
        test: {
          name: 'unit',
          include: ['**/*.test.ts'],
          exclude: [...NEVER, ...OTHER_SUITES],
          setupFiles: ['./e2e/suites/no-sockets.ts', SEEDED],
          env: { ...COMPILED_ONCE, ...SOFTWARE_GPU },
          // Files that run one after the other share a process: loading the same modules anew for each took most of the time.
          isolate: false,
          // One for each processor: these tests only compute.
          maxWorkers: '100%',
          testTimeout: minutes(3),
          hookTimeout: minutes(3),
          expect: { poll: { timeout: seconds(30) } },
        },
      },
      {
        test: {
          name: 'loopback',
          include: suffixed('loopback'),
          exclude: NEVER,
          globalSetup: './e2e/suites/bundles.ts',
          setupFiles: [SEEDED],
          env: { ...COMPILED_ONCE, ...SOFTWARE_GPU },
          // These tests wait for each other's processes more than they compute: one file a processor leaves it idle.
          maxWorkers: 3,
          sequence: { groupOrder: 1 },
          testTimeout: minutes(4),
          hookTimeout: minutes(2),
          expect: { poll: PATIENT },
        },
      },
      {
        test: {
          name: 'cluster',
          include: suffixed('cluster'),
          exclude: NEVER,
          setupFiles: [SEEDED],
          fileParallelism: false,
          testTimeout: minutes(3),
          hookTimeout: minutes(5),
        },
      },
      {
        test: {
          name: 'story',
          include: suffixed('story'),
          exclude: NEVER,
          // Each has a cluster of its own, or none, and waits for it most of the time.
          maxWorkers: 2,
          sequence: { groupOrder: 2 },
          testTimeout: minutes(20),
          hookTimeout: minutes(30),
        },
      },
    ],
  },
})
