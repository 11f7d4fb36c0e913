// Records the previous release's mid-campaign state and final results: `node e2e/compatibility/folders/main.ts`. In
// the snapshot (round 3), zone east has an unsent sum. Zone west and the hub have each accepted one update.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { ModelState_Phase } from '#federation/wire/generated/tributary.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { run } from '#build/common/run.ts'

import { type Packed, pack } from './packed.ts'
import { LAST_RELEASE, RECORDED, ensureSources } from '../release.ts'
import type { Expected } from './recording.ts'
import {
  NODES,
  OPEN_ROUND,
  buildPlan,
  WITH_FINISHED_UPDATE,
  WITHOUT_EVALUATION,
} from '../testing/campaign.ts'
import { crashAfter } from '../testing/crash-after.ts'
import type { Program } from '../testing/program.ts'
import { Site } from '../testing/site.ts'

const sources = await ensureSources(LAST_RELEASE)
const site = await Site.open()
try {
  await runFirstRounds()
  await stopMidRound()
  const unixMs = Date.now()
  const collecting = await packOpenRound()
  const committed = await commitRound()
  await writeRecording({ collecting, committed, expected: { unixMs, ...(await finishCampaign()) } })
} finally {
  await site.close()
}

/** Runs two full rounds and publishes the result as a new version. The agent installs it alongside version 1. */
async function runFirstRounds(): Promise<void> {
  await site.startHub(sources)
  await site.applyModel()
  await site.until(
    async () => (await site.model()).phase === ModelState_Phase.READY,
    'the model to be admitted',
  )
  await site.startAgent(sources, await findStablePort())
  await site.waitForAgent(1)
  await site.apply(buildPlan(undefined))
  await site.startController(sources, 'east')
  await site.startController(sources, 'west')
  for (const node of NODES) await site.startPod(sources, node)
  for (let round = 1; round < OPEN_ROUND; round++) {
    await site.apply(buildPlan(round))
    await site.waitForRound(round)
    log(`round ${round} is done`)
  }
  await site.publish(OPEN_ROUND - 1)
  await site.waitForAgent(2)
}

async function stopMidRound(): Promise<void> {
  await site.killAll()
  await site.startHub(sources)
  const dying = [await site.startController(sources, 'east', [crashAfter('outgoing/sum.json')])]
  await site.startController(sources, 'west')
  await site.apply(buildPlan(OPEN_ROUND))
  for (const node of NODES) {
    const finished = WITH_FINISHED_UPDATE.includes(node)
    const pod = await site.startPod(sources, node, finished ? [crashAfter('outbox/update.json')] : [])
    if (finished) dying.push(pod)
  }
  await waitForExit(...dying)
  await site.until(async () => {
    const { current, tiers } = await site.campaign()
    return current?.received === 1 && tiers.some(({ name, received }) => name === 'west' && received === 1)
  }, 'the hub and the controller of zone west to accept one update each')
  await site.killAll()
  log('the campaign is stopped mid-round')
}

/** Packs the state directories. Skips nodes whose update was already accepted. */
async function packOpenRound(): Promise<Packed> {
  const done = NODES.filter((node) => !WITH_FINISHED_UPDATE.includes(node)).map((node) => `node-${node}/`)
  const files = Object.entries(await pack(site.folder))
  return Object.fromEntries(files.filter(([name]) => !done.some((folder) => name.startsWith(folder))))
}

/** Returns the hub's volume after the round is committed and before it is merged. */
async function commitRound(): Promise<Packed> {
  const hub = await site.startHub(sources, [crashAfter(`rounds/${OPEN_ROUND}/commit.json`)])
  await site.apply(buildPlan(OPEN_ROUND, NODES, WITHOUT_EVALUATION))
  await site.startController(sources, 'east')
  await site.startController(sources, 'west')
  for (const node of WITH_FINISHED_UPDATE) await site.startPod(sources, node)
  await waitForExit(hub)
  log('the round is committed')
  return await pack(join(site.folder, 'hub'))
}

async function finishCampaign(): Promise<Omit<Expected, 'unixMs'>> {
  await site.startHub(sources)
  const merged = await site.waitForMerge(OPEN_ROUND)
  await site.waitForRound(OPEN_ROUND)
  await site.apply(buildPlan(OPEN_ROUND + 1, WITH_FINISHED_UPDATE))
  const next = await site.waitForMerge(OPEN_ROUND + 1)
  const { versions } = await site.model()
  return {
    merged,
    next: [...new Float32Array(Uint8Array.from(await site.fetchBlob(next, 'edge-f')).buffer)],
    versions: versions.map(({ version, digest }) => ({ version, digest })),
    signingKey: site.signingKey,
  }
}

async function waitForExit(...programs: readonly Program[]): Promise<void> {
  await site.until(
    () => programs.every(({ isRunning }) => !isRunning),
    'the programs to crash at their injected points',
  )
}

async function writeRecording(parts: Record<string, unknown>): Promise<void> {
  const folder = join(RECORDED, LAST_RELEASE)
  await mkdir(folder, { recursive: true })
  for (const [name, part] of Object.entries(parts)) {
    const path = join(folder, `${name}.json`)
    await writeFile(path, JSON.stringify(part))
    await run('oxfmt', ['--write', path])
  }
  log(`written to ${folder}`)
}

function log(line: string): void {
  process.stderr.write(`${line}\n`)
}
