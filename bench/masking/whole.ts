/* Tributary's whole round: a hub and its training pods in this process, with TLS and all their disk writes. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { certifyNodes, runSyntheticPod } from '#e2e/loopback/testing/synthetic-pod.ts'
import { RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import { podToken, tinyModel } from '#hub/testing/fakes.ts'
import { MODEL_URI, startTestHub } from '#hub/testing/harness.ts'
import { MaskedCampaign } from '#hub/testing/masked-campaign.ts'
import { cpuSecondsSince, measureError, PROTECTION, SAMPLES, type Measured, type Updates } from './updates.ts'

const POLL_MS = 200

export async function measureWhole(updates: Updates, values: number, rounds: number): Promise<Measured> {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-masking-'))
  const { operatorKey, certificates } = await certifyNodes([...updates.keys()], (node) => join(folder, node))
  const test = await startTestHub()
  const { hub, authority, directory, files } = test
  files.set(MODEL_URI, tinyModel(new Float32Array(values)))
  const endpoint = { host: '127.0.0.1', port: hub.port, authority }
  const campaign = new MaskedCampaign({
    endpoint: () => endpoint,
    directory,
    protection: PROTECTION,
    certificates,
  })
  await campaign.apply({}, { round: undefined })
  const stop = new AbortController()
  const pods = [...updates].map(async ([node, update]) =>
    runSyntheticPod({
      node,
      folder,
      operatorKey,
      protection: PROTECTION,
      signal: stop.signal,
      hub: { ...endpoint, readToken: async () => Promise.resolve(podToken(node)) },
      train: () => ({ values: update, samples: SAMPLES }),
    }),
  )
  try {
    const results = []
    for (let round = 1; round <= rounds; round++)
      results.push(await Promise.race([runRound(campaign, round), ...pods]))
    const merged = await campaign.readParameters(results[0]?.digest ?? '')
    const seconds = results.map((result) => result?.seconds ?? Number.NaN)
    return { seconds, error: measureError(merged, updates) }
  } finally {
    stop.abort()
    await Promise.allSettled(pods)
    campaign.close()
    await test.close()
    await rm(folder, { recursive: true })
  }
}

async function runRound(
  campaign: MaskedCampaign,
  round: number,
): Promise<{ seconds: number; digest: string }> {
  const before = process.cpuUsage()
  await campaign.apply({ round })
  for (;;) {
    await sleep(POLL_MS)
    // On a busy machine the hub may drop this connection, because it shares its thread with the pods.
    const current = (await campaign.state().catch(() => undefined))?.current
    if (current?.phase === RoundState_Phase.SHORT)
      throw new Error(`round ${round} failed: ${current.message}`)
    if (current?.round !== round || current.phase !== RoundState_Phase.DONE) continue
    return { seconds: cpuSecondsSince(before), digest: current.parametersDigest }
  }
}
