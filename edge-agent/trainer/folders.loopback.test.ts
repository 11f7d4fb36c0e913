// A training pod on a folder of recordings. No file or directory name may be in messages, request headers or its log.
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'

import { pino } from 'pino'
import { expect, it, onTestFinished, vi } from 'vitest'

import { createFolder, writeFiles } from '#data-readers/folders/testing/folder.ts'
import { encodeWav } from '#data-readers/media/encode.ts'

import { ENTRY } from '../testing/edge-process.ts'
import { ScriptedCampaign } from '../testing/scripted-campaign.ts'
import { runTraining } from './trainer.ts'

const MARKER = 'zebra4711'
const DATASET = {
  files: '**/*',
  labels: { type: 'Table', file: 'labels.csv' },
  labelColumns: ['target', 'other'],
  audio: { sampleRate: 8000 },
  reread: 'EachRound',
}

/** The model takes four samples. */
function writeRecordings(dir: string, count: number): void {
  const names = Array.from({ length: count }, (_, index) => `${MARKER}/${MARKER}-${index}.wav`)
  writeFiles(dir, {
    ...Object.fromEntries(
      names.map((name, at) => [name, encodeWav(new Float32Array(4).fill(at / 50), 8000)]),
    ),
    [`${MARKER}.wav`]: `RIFF${MARKER}`,
    [`${MARKER}-unlabeled.wav`]: MARKER,
    'labels.csv': `file,target,other\n${[...names, MARKER, `${MARKER}-absent`].join(',0.5,1\n')},0,0\n`,
  })
}

it('trains on a changing folder without revealing a name, and deletes its cache at the end', async () => {
  const campaign = await ScriptedCampaign.start()
  const dataFolder = createFolder()
  const workFolder = createFolder()
  const stop = new AbortController()
  const log = [] as string[]
  const pod = runTraining({
    hub: campaign.hub.endpoint,
    campaign: 'f0000000-0000-4000-8000-00000000000c',
    node: 'edge-a',
    dataset: JSON.stringify({ ...DATASET, path: `${dataFolder}/**/*` }),
    dataFolder,
    workFolder,
    threadEntry: ENTRY,
    shardEntry: ENTRY,
    softwareVersion: '1.2.3',
    random: () => 0,
    signal: stop.signal,
    log: pino({ level: 'trace' }, { write: (line: string) => log.push(line) }),
  })
  onTestFinished(async () => {
    stop.abort(new Error('the test is over'))
    await Promise.allSettled([pod])
    campaign.hub.close()
  })
  const train = async (round: number): Promise<void> => {
    campaign.assignTraining({ round })
    const countDone = () => log.filter((line) => /"msg":"work (done|failed)"/.test(line)).length
    await vi.waitUntil(() => countDone() === round, { interval: 5, timeout: 120_000 })
  }

  writeRecordings(dataFolder, 12)
  await train(1)
  writeRecordings(dataFolder, 20)
  await train(2)
  expect(campaign.received('failure')).toEqual([])
  expect(log.join('')).toMatch(/12 samples; skipped: .*brokenFile 1.*20 samples; skipped/s)
  rmSync(join(dataFolder, MARKER), { recursive: true })
  await train(3)
  await vi.waitUntil(() => campaign.received('failure').length > 0, { interval: 5, timeout: 120_000 })

  const headers = [...campaign.hub.uploads.values()].map((upload) => upload.headers)
  expect(JSON.stringify([campaign.messages, campaign.hub.requests, headers, log])).not.toContain(MARKER)
  writeFiles(workFolder, { 'cache/samples/record': 'kept until the end' })
  campaign.finish()
  await pod
  expect(['cache', 'files.index'].map((name) => existsSync(join(workFolder, name)))).toEqual([false, true])
})
