// Sends each case to an agent once, then mixes the cases. A well-behaved client sends requests throughout.
import { readFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'

import { slowModel } from '#edge-agent/testing/published-models.ts'

import { LimitedAgent } from './agent.ts'
import { ANY_SIZE, type Case, CASES, VALID_PAYLOAD } from './cases.ts'
import { send } from './clients.ts'

const GOOD_PAUSE_MS = 50
const CASE_PAUSE_MS = 3_000
const DIGITS = new URL('../../../examples/digits/model.onnx', import.meta.url)

export interface LoadOptions {
  /** Duration of the mixed traffic. A value of 0 also skips the cases that wait for a timeout. */
  readonly seconds: number
  readonly print?: (line: string) => void
}

export interface LoadResult {
  /** Number of requests by case and outcome. */
  readonly outcomes: Record<string, Record<string, number>>
  readonly wrongOutcomes: string[]
  readonly isRunning: boolean
  /** The failures and errorRate counters that the agent reported to the hub. Either could trigger a rollback. */
  readonly evidence: string[]
  readonly peakMebibytes: number | undefined
}

export const GOOD_CLIENT: Case = {
  name: 'good requests',
  allowed: ['200', '503'],
  run: async (port) => [await send(port, VALID_PAYLOAD)],
}

const SLOW_REQUEST = {
  path: '/v2/models/city.slow/infer',
  body: JSON.stringify({ inputs: [{ name: 'x', shape: [1, 1], datatype: 'FP32', data: [1] }] }),
}
const FULL_QUEUE: Case = {
  name: '64 requests for a slow model, which is then replaced',
  allowed: ['200', '503'],
  run: async (port) =>
    await Promise.all(Array.from({ length: 64 }, async () => await send(port, SLOW_REQUEST))),
}

export async function loadAgent({ seconds, print = () => {} }: LoadOptions): Promise<LoadResult> {
  const agent = await LimitedAgent.start()
  const outcomes: LoadResult['outcomes'] = {}
  const wrongOutcomes: string[] = []
  const run = async ({ name, allowed, run }: Case) => {
    const counts = (outcomes[name] ??= {})
    for (const outcome of await run(agent.port)) {
      counts[outcome] = (counts[outcome] ?? 0) + 1
      if (!allowed.includes(outcome)) wrongOutcomes.push(`${name}: ${outcome}`)
    }
  }
  const stop = new AbortController()
  const sendValidRequests = async () => {
    while (!stop.signal.aborted) await run(GOOD_CLIENT).then(async () => await delay(GOOD_PAUSE_MS))
  }
  try {
    const digits = { name: 'digits', model: await readFile(DIGITS) }
    for (const version of [1, 2]) await agent.serve([{ ...digits, version }])
    const validRequests = sendValidRequests()
    for (const each of CASES.filter(({ isSlow }) => seconds > 0 || !isSlow)) {
      await run(each)
      print(
        `${each.name}: ${JSON.stringify(outcomes[each.name])}, peak so far ${await agent.peakMebibytes()} MiB`,
      )
    }
    if (seconds > 0) {
      const withSlow = (version: number) => [
        { ...digits, version: 2 },
        { name: 'slow', version, model: slowModel(2048) },
      ]
      await agent.serve(withSlow(1))
      await Promise.all([run(FULL_QUEUE), agent.serve(withSlow(2))])
      await runMixedTraffic(run, seconds)
    }
    // The agent reports its counters immediately when it loads a new version.
    await agent.serve([{ ...digits, version: 3 }])
    stop.abort()
    await validRequests
    const { isRunning } = agent
    return {
      outcomes,
      wrongOutcomes,
      isRunning,
      evidence: findRollbackEvidence(agent),
      peakMebibytes: await agent.peakMebibytes(),
    }
  } finally {
    stop.abort()
    await agent.stop()
  }
}

/** Runs two cases at a time, with different pairs in each cycle. */
async function runMixedTraffic(run: (each: Case) => Promise<void>, seconds: number): Promise<void> {
  const cases = CASES.map((each) => (each.isAtLimit ? { ...each, allowed: ANY_SIZE } : each))
  const end = performance.now() + seconds * 1000
  for (let turn = 0; performance.now() < end; turn++) {
    const indices = [turn, turn + 1 + Math.floor(turn / cases.length)]
    await Promise.all(indices.flatMap((index) => cases[index % cases.length] ?? []).map(run))
    await delay(CASE_PAUSE_MS)
  }
}

function findRollbackEvidence({ reports }: LimitedAgent): string[] {
  const evidence = reports.flatMap(({ name, failureReason, failureMessage, details }) => [
    ...(failureReason === '' ? [] : [`${name}: ${failureReason}: ${failureMessage}`]),
    ...(details?.counts ?? []).filter(({ bad }) => bad > 0).map(({ metric }) => `${name}: ${metric}`),
  ])
  return [...new Set(evidence)]
}
