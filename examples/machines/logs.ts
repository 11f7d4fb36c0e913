/*
 * Generates vibration logs, one row per minute. Each device's machine has its own speed and mounting. The devices'
 * logs are healthy and have no labels; only the test log has faults, which the column `label` marks.
 */
import { Random } from '#training/random.ts'

import { checkNodes, type PreparedData, type PrepareRequest, writePrepared } from '../prepared.ts'

const SIGNALS = ['speed', 'current', 'radial', 'axial', 'kurtosis', 'temperature'] as const
type Reading = Record<(typeof SIGNALS)[number], number>

const TRAINING_MINUTES = 4000
const TEST_MINUTES = 1000
const START_MS = Date.UTC(2026, 0, 5)

/** Each fault is logged under a machine name of its own, so that no window mixes it with healthy rows. */
const FAULTS: Readonly<Record<string, (healthy: Reading) => Partial<Reading>>> = {
  imbalance: ({ radial }) => ({ radial: 1.2 * radial }),
  misalignment: ({ axial, temperature }) => ({ axial: 1.25 * axial, temperature: temperature + 1 }),
  bearing: ({ kurtosis }) => ({ kurtosis: kurtosis + 0.4 }),
}
const FAULT_MINUTES = 60

export function prepare(request: PrepareRequest): PreparedData {
  checkNodes(request.nodes)
  const logs = request.nodes.map((node, machine) => {
    const log = simulateMachine(machine, new Random(request.seed, machine))
    const write = (name: string, minutes: number, fault?: (healthy: Reading) => Partial<Reading>) =>
      Array.from({ length: minutes }, () => formatRow(name, log.next().value, fault))
    return {
      training: write(node, TRAINING_MINUTES),
      test: [
        ...write(node, TEST_MINUTES).map((row) => `${row},normal`),
        ...Object.entries(FAULTS).flatMap(([name, fault]) =>
          write(`${node}-${name}`, FAULT_MINUTES, fault).map((row) => `${row},anomaly`),
        ),
      ],
    }
  })
  const header = ['time', 'machine', ...SIGNALS].join(',')
  const rows = { nodes: logs.map(({ training }) => training), test: logs.flatMap(({ test }) => test) }
  return writePrepared(request, header, { ...rows, testHeader: `${header},label` })
}

function formatRow(
  machine: string,
  { minute, ...healthy }: Reading & { minute: number },
  fault?: (healthy: Reading) => Partial<Reading>,
): string {
  const reading = { ...healthy, ...fault?.(healthy) }
  const time = new Date(START_MS + minute * 60_000).toISOString()
  return [time, machine, ...SIGNALS.map((signal) => reading[signal].toFixed(3))].join(',')
}

/** The load drifts, and all signals follow it. */
function* simulateMachine(machine: number, random: Random): Generator<Reading & { minute: number }, never> {
  const speed = 1200 + 200 * (machine % 4)
  const stiffness = 1 + 0.15 * ((3 * machine) % 4)
  const noise = new Float32Array(SIGNALS.length + 1)
  const draw = (index: number, deviation: number): number => deviation * (noise[index] ?? 0)
  let load = 0.6
  for (let minute = 0; ; minute++) {
    random.fillNormal(noise)
    load = Math.min(1, Math.max(0.2, load + 0.02 * (0.6 - load) + draw(6, 0.025)))
    const vibration = (speed / 1000) * stiffness * (0.8 + 0.6 * load)
    yield {
      minute,
      speed: speed * (1 - 0.03 * load) + draw(0, 4),
      current: 10 + 20 * load + draw(1, 0.4),
      radial: vibration + draw(2, 0.05),
      axial: 0.5 * vibration + draw(3, 0.03),
      kurtosis: 2.6 + 0.2 * (machine % 4) + 0.5 * load + draw(4, 0.06),
      temperature: 35 + 25 * load + 2 * (machine % 4) + draw(5, 0.5),
    }
  }
}
