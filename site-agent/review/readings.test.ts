// What the center may read of a sensor's readings and of a log of labels.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { readDatasetConfiguration } from '#data-readers/configuration.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { toPolicy } from '../policy.ts'
import { getSitePaths } from '../state.ts'
import { ROWS_SPEC, anAssignment } from '../testing/assignments.ts'
import { PUMPS, aSiteProfile } from '../testing/profiles.ts'
import { toWording } from '../work/jobs.ts'
import { getDecisionId } from './decisions.ts'
import { openDatasets } from './label-log.ts'
import { readProposal } from './proposal.ts'
import { checkRules } from './rules.ts'

const dir = await mkdtemp(join(tmpdir(), 'tributary-readings-'))
afterAll(() => rm(dir, { recursive: true }))

const toTime = (minute: number): string => new Date(Date.UTC(2026, 0, 1, 0, minute)).toISOString()
const PATHS = { history: join(dir, 'history.csv'), orders: join(dir, 'orders.csv') }
const minutes = Array.from({ length: 100 }, (_, minute) => minute)
await writeFile(
  PATHS.history,
  ['at,pump,heat', ...minutes.map((at) => `${toTime(at)},a,${at % 7}`)].join('\n'),
)
await writeFile(
  PATHS.orders,
  ['at,pump,type,who', ...[10, 40, 70, 99].map((at) => `${toTime(at)},a,leak,kim`)].join('\n'),
)

const SENSOR = {
  collected: true,
  sqlite: { table: 'readings' },
  time: { column: 'time', format: 'Milliseconds', timeZone: 'UTC' },
  groupBy: ['device'],
  reread: 'EachRound',
  featureColumns: ['heat'],
  labelColumns: ['noise'],
}
const LAYOUT = { time: { column: 'at' }, groupBy: ['pump'] }
const LATER = { dataset: 'orders', withinSeconds: 120, label: 'fails', otherwise: 'ok', table: LAYOUT }
const FILE = { ...LAYOUT, featureColumns: ['heat'], labelColumns: ['label'], labelClasses: ['ok', 'fails'] }

interface Case {
  readonly datasets?: object
  readonly profile?: object
  readonly spec?: object
  readonly terms?: object
}

async function open(dataset: string, data: object, { datasets = {}, profile, spec, terms }: Case = {}) {
  const assignment = anAssignment(spec, { dataset, data, ...terms })
  const policy = toPolicy({ acceptance: 'EachVersion', datasets }, PATHS, aSiteProfile(profile, dir))
  const proposal = readProposal(assignment)
  const opened = await openDatasets(
    proposal,
    (name) => checkRules(policy, { ...proposal, dataset: name }).dataset,
  )
  const id = getDecisionId(assignment, { model: '', ...opened, log: opened.log?.policy }, policy)
  return {
    ...opened,
    id,
    policy,
    settings: readDatasetConfiguration(opened.files.configuration, opened.files.dir),
  }
}

describe("a sensor's readings", () => {
  it.each([
    [{ sqlite: { table: 'state' } }, {}, 'must not choose its sqlite'],
    [{ groupBy: ['noise'] }, {}, 'must not choose its groupBy'],
    [{ time: { column: 'device' } }, {}, 'must not choose its time'],
    [{ where: { device: ['a'] } }, {}, 'must not choose its where'],
    [{ rename: { device: 'heat' } }, {}, 'must not choose its rename'],
    [{ frames: true }, {}, 'sets frames'],
    [{ featureColumns: [' Device'] }, {}, 'featureColumns must not list " Device"'],
    [{ labelColumns: ['device'] }, {}, 'labelColumns must not list "device"'],
    [{ collected: undefined }, {}, 'must give it a sensor too'],
    [{ stepSeconds: 60 }, {}, 'must have no stepSeconds'],
    [{}, { profile: { sensors: [{ ...PUMPS, stepSeconds: 5 }] } }, 'must have stepSeconds 5'],
    [{ calendar: { hour: 'hour', timeZone: 'UTC' } }, {}, 'must add the calendar'],
    [{}, { spec: ROWS_SPEC }, 'no Rows guarantee can cover'],
    [{}, { datasets: { live: { columns: ['heat'] } } }, 'but not "noise"'],
    [{ featureColumns: ['time'] }, { datasets: { live: { columns: ['noise'] } } }, 'but not "time"'],
    [{}, { datasets: { live: { allow: ['Statistics'] } } }, 'does not allow Training'],
    [{}, { terms: { model: 'wear', handover: { modelUid: 'm', everyRound: false } } }, 'no personalized one'],
  ])('are refused with %j and %j', async (data, others, message) => {
    await expect(open('live', { ...SENSOR, ...data }, others)).rejects.toThrow(message)
  })

  it("cannot stand for a file, and are read with the owner's settings", async () => {
    await expect(open('history', SENSOR)).rejects.toThrow('must give it a hostPath too')
    const calendar = { hour: 'hour', timeZone: 'Asia/Tokyo' }
    const profile = { datasets: [{ name: 'live', sensor: 'pumps', calendar, minCellCount: 30 }] }
    const asked = { ...SENSOR, calendar: { ...calendar, timeZone: 'UTC' }, minCellCount: 2 }
    const { settings } = await open('live', asked, {
      profile,
      datasets: { live: { columns: ['heat', 'noise'] } },
    })
    expect(settings).toMatchObject({ path: join(dir, 'pumps.sqlite'), calendar, minCellCount: 30 })
  })
})

it("does not let the profile's minCellCount lower the floor that the policy has checked", async () => {
  const profile = { datasets: [{ name: 'live', sensor: 'pumps', minCellCount: 2 }] }
  expect((await open('live', SENSOR, { profile })).settings.minCellCount).toBe(10)
})

describe('a log of labels', () => {
  const openLog = (orders: object, later: object = {}, others: Case = {}) =>
    open('history', { ...FILE, labelsFrom: { ...LATER, ...later } }, { datasets: { orders }, ...others })
  const LISTED = { columns: ['at', 'pump'] }

  it.each([
    [{ columns: ['at'] }, {}, 'data set orders, but not "pump" (groupBy)'],
    [LISTED, { table: { ...LAYOUT, where: { who: ['kim'] } } }, 'but not "who" (where)'],
    [LISTED, { label: undefined }, 'but not "label" (labelColumns)'],
    [LISTED, { table: { ...LAYOUT, csv: { header: ['x', 'at', 'y', 'pump'] } } }, 'csv.header'],
    [{ allow: ['Statistics'] }, {}, 'does not allow Training on data set orders'],
    [{ require: { minMembers: 3 } }, {}, 'data set orders requires privacy.secureAggregation'],
    [{ budget: { epsilon: 1, delta: 1e-5 } }, {}, 'data set orders requires privacy.guarantee'],
    [{ person: 'who', require: { minCount: 2 } }, {}, 'cannot count the people'],
    [{ person: 'pump' }, { table: { ...LAYOUT, where: { pump: ['a'] } } }, 'where must not list "pump"'],
    [{}, { table: { ...LAYOUT, path: '/etc/passwd' } }, 'only the site chooses its paths'],
    [{}, { table: { ...LAYOUT, hostPath: '/etc/passwd' } }, 'does not understand'],
    [{}, { file: 'other.sqlite' }, 'must name the site'],
    [{}, { dataset: undefined }, 'must name the site'],
    [{}, { dataset: 'payroll' }, 'has no data set payroll'],
    [{}, { dataset: 'live' }, 'must give it a sensor too'],
  ])('with the policy %j is refused for %j', async (orders, later, message) => {
    await expect(openLog(orders, later)).rejects.toThrow(message)
  })

  it("keeps its machines' names for the join alone, if the policy names them as the person", async () => {
    const orders = { person: 'pump', columns: ['at'] }
    expect((await readDataset((await openLog(orders)).settings)).labels).toContain(1)
    const direct = { featureColumns: ['pump'], labelColumns: ['at'] }
    await expect(open('orders', direct, { datasets: { orders } })).rejects.toThrow('identifies the person')
  })

  it('is refused under a Rows guarantee', async () => {
    await expect(openLog({}, {}, { spec: ROWS_SPEC })).rejects.toThrow('no Rows guarantee covers it')
  })

  it("labels the samples only if enough of its rows do, whatever the center's own minimum", async () => {
    const read = async (minCount: number) =>
      readDataset((await openLog({ ...LISTED, require: { minCount } }, { minRows: 1 })).settings)
    const { labels } = await read(4)
    expect(labels.filter((label) => label === 1)).toHaveLength(10)
    await expect(read(5)).rejects.toThrow('fewer than 5 rows')
  })

  it('is covered by the decision, and its path is hidden from messages', async () => {
    const { id, policy, files } = await openLog({})
    expect((await openLog({ missing: ['?'] })).id).not.toBe(id)
    expect(toWording(policy, getSitePaths('/state', {}), files).hidden).toContain(PATHS.orders)
  })

  it('can be another sensor', async () => {
    const datasets = [
      { name: 'live', sensor: 'pumps' },
      { name: 'faults', sensor: 'alarms' },
    ]
    const profile = { sensors: [PUMPS, { ...PUMPS, name: 'alarms' }], datasets }
    const { settings } = await open(
      'live',
      { ...SENSOR, labelsFrom: { dataset: 'faults', withinSeconds: 5 } },
      { profile },
    )
    expect(settings.labelsFrom).toEqual({ file: 'alarms.sqlite', withinSeconds: 5 })
  })
})
