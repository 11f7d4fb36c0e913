// Runs the operator's planner against the hub in virtual time.
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { describe, expect, it } from 'vitest'
import { minimalProfile } from '#crds/testing/manifests.ts'
import type { RunResult } from './engine/engine.ts'
import { VirtualBattery } from './fleet/battery.ts'
import { prepareSimulation } from './prepare.ts'
import { formatResultsTable } from './report/report.ts'
import { simulate } from './simulate.ts'
import { startCompiler } from './testing/compiler-cache.ts'
import { UNCLIPPED, writeTestFolder, type TestFolder } from './testing/folder.ts'
import { THREAD_ENTRY } from './testing/entry.ts'

const HOUR = 3600
const DATASETS = [{ name: 'digits', hostPath: '/srv/digits/samples.csv', labelColumns: ['label'] }]
const SHARED = 'devices: 6\ndata: { file: samples.csv }\n'

const select = (fields: object, spec: object = {}) => ({
  participants: { profiles: ['gateway', 'remote'], ...fields },
  ...spec,
})

/** The folder has a second profile, `remote`, with the given link. */
async function run(parts: Omit<TestFolder, 'data'>, link?: object): Promise<RunResult[]> {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-planning-'))
  const profile = { nodeSelector: { matchLabels: { site: 'town' } }, ...parts.profile }
  writeTestFolder(dir.path, { ...parts, data: 60, profile })
  const remote = minimalProfile(
    { datasets: DATASETS, nodeSelector: { matchLabels: { site: 'remote' } }, link },
    'remote',
  )
  await writeFile(join(dir.path, 'remote.json'), JSON.stringify(remote))
  return await simulate(await prepareSimulation(dir.path), {
    pool: { entry: THREAD_ENTRY, threads: 1 },
    startCompiler,
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    signal: new AbortController().signal,
  })
}

const twoProfiles = (remote = '') =>
  `${SHARED}groups: [{ profile: gateway, devices: 5 }, { profile: remote, devices: 1, ${remote} }]\n`

describe('a simulated campaign', () => {
  it('leaves out a slow link, cuts it off, or waits for a window, as configured', async () => {
    const windows = [{ schedule: '0 22 * * *', durationSeconds: 8 * HOUR, timeZone: 'Asia/Seoul' }]
    const rounds = {
      a: select({}),
      b: select({ perRound: 4, overProvision: 1.5 }),
      c: select({ selection: { type: 'Random' } }, { completion: { minUpdates: 2, deadlineSeconds: 60 } }),
      d: select({ windows }),
    }
    const fleet = `${twoProfiles()}startTime: 2026-03-01T20:00:00+09:00`
    const runs = await run({ rounds, fleet }, { technology: 'NBIoT' })
    const [all, overProvisioned, selective, nightly] = runs.map((each) => ({
      ...each,
      ...each.rounds.at(-1),
    }))
    expect(runs.map(({ round }) => round.status?.phase)).toEqual(new Array(4).fill('Completed'))
    // NBIoT's latency alone costs 100 s a round.
    expect(all?.seconds).toBeGreaterThan(300)
    expect(overProvisioned).toMatchObject({ updates: 4, cutOff: 6, dropped: 0, late: 0, failures: [] })
    expect(overProvisioned?.seconds).toBeLessThan(10)
    expect(selective?.devices).toEqual({ asked: 5, merged: 5 })
    expect(selective?.planning?.exclusions).toMatchObject([
      { reason: 'TooSlow', most: 1, example: { node: 'device-6' } },
    ])
    expect(nightly?.planning?.pauses).toMatchObject([
      { reason: 'OutsideWindow', count: 1, seconds: 2 * HOUR },
    ])
    expect(nightly?.planning?.pauses[0]?.message).toContain('2026-03-01T13:00:00Z')
    expect(formatResultsTable(runs)).toMatch(
      /^cut-off updates +0 +6 +0 +0\ndevices asked \/ merged +6 \/ 6 /m,
    )
  })

  it('learns from a missed deadline that an undeclared link is too slow', async () => {
    const rounds = { a: select({ selection: { type: 'Utility' } }) }
    const [result] = await run({ rounds, fleet: twoProfiles('bytesPerSecond: { median: 1 }') })
    expect(result?.rounds.at(-1)).toMatchObject({ round: 3, dropped: 2 })
    expect(result?.planning?.exclusions[0]?.example?.message).toMatch(/last round took at least 5 min/)
  })

  it('selects nodes for FedBuff, and leaves out a slow link', async () => {
    const aggregation = { strategy: { type: 'FedBuff', fedBuff: { bufferSize: 2 } } }
    const spec = { aggregation, rounds: 12, completion: { minUpdates: 2, deadlineSeconds: 60 } }
    const rounds = Object.fromEntries(
      ['Random', 'Utility'].map((type) => [
        type.toLowerCase(),
        select({ perRound: 3, selection: { type } }, spec),
      ]),
    )
    const fleet = `${twoProfiles()}secondsPerStep: { median: 1, spread: 2 }`
    const runs = await run({ rounds, fleet }, { technology: 'NBIoT' })
    expect(runs).toHaveLength(2)
    for (const { round, rounds: finished, planning } of runs) {
      expect(round.status?.phase).toBe('Completed')
      expect(finished.at(-1)).toMatchObject({ round: 12, devices: { asked: 5, merged: 5 } })
      expect(finished.at(-1)?.late).toBeGreaterThan(0)
      expect(planning?.exclusions).toMatchObject([{ reason: 'TooSlow', most: 1 }])
    }
  })

  it('waits for charge and for the allowance beyond the start deadline', async () => {
    const battery = 'battery: { charge: 30%, drainPerHour: 10%, plugInAt: 10% }'
    const rounds = {
      a: select({ minCharge: '40%' }, { ...UNCLIPPED, rounds: 8, completion: { minUpdates: 6 } }),
    }
    const link = { bandwidth: '1M', bytesPerDay: '6k' }
    const [result] = await run({ rounds, fleet: twoProfiles(battery) }, link)
    expect(result?.round.status?.phase).toBe('Completed')
    const [charge, allowance] = result?.planning?.pauses ?? []
    expect([charge?.reason, allowance?.reason]).toEqual(['LowCharge', 'DataAllowanceUsed'])
    expect(result?.rounds[0]?.seconds).toBeGreaterThanOrEqual(2 * HOUR)
    expect(result?.rounds.at(-1)?.seconds).toBeGreaterThan(26 * HOUR)
  })

  it.each([
    ['[{ devices: 7 }]', 'groups.0.devices is 7; only 6 of the 6 devices are in no other group'],
    [
      '[{ devices: [phone] }]',
      'groups.0.devices is "phone"; expected the name of a device, such as device-1',
    ],
    [
      '[{ devices: [device-1] }, { devices: [device-1] }]',
      'groups.1.devices is "device-1"; a device can be in only one',
    ],
    ['[{ devices: 5, profile: remote }]', 'in fleet.yaml, give every device a DeviceProfile'],
    ['[{ devices: 6, profile: far }]', 'groups.0.profile is "far"; expected one of gateway, remote'],
  ])('rejects the groups %s', async (groups, message) => {
    const fleet = `${SHARED}groups: ${groups}`
    await expect(run({ rounds: { a: select({}) }, fleet })).rejects.toThrow(message)
  })
})

it('drains a battery until it is plugged in, and unplugs it when it is full', () => {
  const battery = new VirtualBattery(
    { charge: 50, drainPerHour: 10, drainPerRound: 20, plugInAt: 10, chargePerHour: 45 },
    0,
  )
  battery.drainRound(0)
  expect([1, 3, 5].map((hours) => battery.read(hours * HOUR * 1000))).toEqual([
    { onMains: false, chargePercent: 20 },
    { onMains: true, chargePercent: 55 },
    { onMains: false, chargePercent: 90 },
  ])
})
