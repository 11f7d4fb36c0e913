// Which profiles and policies a site takes, and what it tells its owner about them.
import { mkdtempDisposable, readdir, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { parseCollectorConfig } from '#edge-agent/collector/configuration.ts'
import type { Orders } from '#federation/sites/documents.ts'
import { CollectorReport } from '#federation/wire/generated/tributary.ts'
import { toPolicy } from '../policy.ts'
import { OwnerSettings } from '../settings.ts'
import { getSitePaths } from '../state.ts'
import { PUMPS, VALVES, WEAR, aSiteProfile, toProfileText } from '../testing/profiles.ts'
import { type CollectionInput, planCollection } from './collection.ts'
import { parseProfile } from './profile.ts'

const LIVE = { name: 'live', sensor: 'pumps' }
const parse = (text: string, namespaces = ['study']) =>
  parseProfile(Buffer.from(text), { namespaces, readingsFolder: '/r' })

describe('a profile', () => {
  it.each([
    [
      { sensors: [PUMPS, { name: 'eye', camera: { address: 'http://127.0.0.1/a.jpg' } }] },
      'sensors[1]: a site runs no cameras',
    ],
    [
      { sensors: [PUMPS, { name: 'eye', mqtt: PUMPS.mqtt, format: 'JPEG' }] },
      'sensors[1]: a site runs no cameras',
    ],
    [{ datasets: [{ ...LIVE, report: { model: 'wear' } }] }, 'report: a site has no twins'],
    [{ datasets: [LIVE, { name: 'log', hostPath: '/srv/a.csv' }] }, '--dataset log=PATH'],
    [
      {
        microcontrollers: { httpPort: 8080, models: [{ name: 'wear', mqtt: { ...PUMPS.mqtt, topic: 'a' } }] },
      },
      'offers no models',
    ],
    [{ link: { technology: 'WiFi' } }, 'spec.link: a site belongs to no zone'],
    [{ sensors: undefined, datasets: [], actuators: undefined }, 'needs a sensor'],
    [{ sensors: [{ ...PUMPS, mqtt: { ...PUMPS.mqtt, secretRef: { name: 'broker' } } }] }, 'DIR/broker/'],
    [{ sensors: [{ ...PUMPS, stepSecond: 1 }] }, 'stepSecond'],
    [{ actuators: [{ ...VALVES, dataset: 'other' }] }, 'dataset must name an entry of datasets'],
    [{ sensors: [{ ...PUMPS, properties: [{ name: 'a' }, { name: 'A' }] }] }, 'differ only in case'],
  ])('with %j is rejected: %s', (spec, message) => {
    expect(() => aSiteProfile(spec)).toThrow(message)
  })

  it.each(['', `${toProfileText()}\n---\n${toProfileText()}`])('must be the only object of %j', (text) => {
    expect(() => parse(text)).toThrow('expected one DeviceProfile')
  })

  it("never guesses the namespace of an actuator's model", () => {
    expect(parse(toProfileText({}, { namespace: 'b' }), ['a', 'b']).namespace).toBe('b')
    expect(() => parse(toProfileText(), ['a', 'b'])).toThrow('metadata.namespace: it is absent')
    expect(() => parse(toProfileText({}, { namespace: 'c' }), ['a'])).toThrow('metadata.namespace: c')
  })

  it('gives a configuration that the collector takes, and names what does not fit the model', () => {
    const { configuration, mismatches } = aSiteProfile().plan(
      new Map([['wear', { ...WEAR, columns: ['flow'] }]]),
    )
    expect(parseCollectorConfig(configuration).actuators).toMatchObject([
      { model: 'study.wear', sensor: 'pumps' },
    ])
    expect(mismatches).toEqual([
      'actuator valves: EdgeModel wear needs flow, which sensor pumps does not provide',
    ])
  })
})

describe('a policy for a sensor', () => {
  const profile = aSiteProfile()

  it.each([
    [{ require: { guarantee: 'Rows' } }, 'live.require.guarantee: it needs a Rows guarantee'],
    [{ require: { groupBy: ['device'] } }, 'live.require.groupBy: it needs a Rows guarantee'],
    [{ person: 'device', require: { maxEpsilon: 1 } }, 'live.require.maxEpsilon: it needs a Rows guarantee'],
    [{ budget: { epsilon: 1, delta: 1e-5 } }, 'live.budget: it needs a Rows guarantee'],
    [{ path: '/srv/a.csv' }, 'live.path: it applies only to files'],
    [{ sqlite: { table: 'state' } }, 'live.sqlite: it applies only to files'],
  ])('with %j is invalid', (live, message) => {
    expect(() => toPolicy({ datasets: { live } }, {}, profile)).toThrow(message)
  })

  it('allows no path, no trainer, and no actuator without serving', () => {
    expect(() => toPolicy({}, { live: '/srv/a.csv' }, profile)).toThrow('in --dataset')
    expect(() => toPolicy({ trainers: { t: { command: ['t'], datasets: ['live'] } } }, {}, profile)).toThrow(
      'no trainer may read',
    )
    expect(() => toPolicy({ serve: false }, {}, profile)).toThrow("actuators need the site's models")
  })
})

it('goes on with its last valid settings, also after a restart, but does not begin with invalid ones', async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-settings-'))
  const file = join(dir.path, 'profile.yaml')
  const policy = join(dir.path, 'policy.yaml')
  const open = async (profileText: string, policyText: string) => {
    await Promise.all([writeFile(file, profileText), writeFile(policy, policyText)])
    const sources = { policy, datasets: {}, profile: { file, namespaces: ['study'] } }
    return await OwnerSettings.open(sources, getSitePaths(dir.path, {}))
  }
  await expect(open(toProfileText(), 'acceptance: each')).rejects.toThrow('acceptance')
  await (await open(toProfileText(), 'acceptance: EachVersion')).store()
  for (const [reason, profileText, policyText] of [
    ['PolicyInvalid', toProfileText({ actuators: undefined }), 'acceptance: each'],
    ['ProfileInvalid', 'kind: Typo', 'acceptance: EachVersion'],
  ] as const) {
    const settings = await open(profileText, policyText)
    const problems = new Map<string, unknown>()
    await settings.refresh(problems)
    expect([...problems.keys()]).toEqual([reason])
    expect(settings).toMatchObject({ policy: { acceptance: 'EachVersion' }, profile: { models: ['wear'] } })
  }
})

describe("the owner's status", () => {
  const ORDERS: Orders = { formatVersion: 1, serial: 1, siteKey: '', assignments: [], running: [] }
  const offer = (facts: unknown): Orders => ({
    ...ORDERS,
    models: [{ namespace: 'study', name: 'wear', uid: 'u', facts }],
  })
  const toInput = (changes: Partial<CollectionInput>): CollectionInput => ({
    profile: aSiteProfile(),
    policy: { acceptance: 'Automatic' },
    orders: offer(WEAR),
    served: undefined,
    report: undefined,
    crash: undefined,
    ...changes,
  })
  const makeDir = () => mkdtempDisposable(join(tmpdir(), 'tributary-collection-'))
  const BROKEN = { name: 'pumps', refused: 3, problemReason: 'SourceUnreachable', problemMessage: 'refused' }

  it.each([
    [{ orders: { ...ORDERS, models: [] } }, 'CollectorFailing', 'study.wear is not served here'],
    [{ orders: offer({ takes: 1 }) }, 'CollectorFailing', 'this release cannot read'],
    [
      { report: CollectorReport.fromPartial({ sensors: [BROKEN] }) },
      'CollectorFailing',
      'sensor pumps: SourceUnreachable',
    ],
    [
      { report: CollectorReport.fromPartial({ sensors: [{}] }) },
      'CollectorFailing',
      'no device has sent readings',
    ],
    [{ crash: 'out of memory' }, 'CollectorFailing', 'out of memory'],
  ])('with %j has the problem %s', async (changes, reason, text) => {
    await using dir = await makeDir()
    const { problems } = await planCollection(getSitePaths(dir.path, {}), toInput(changes))
    expect(String(problems.get(reason))).toContain(text)
  })

  it('does not trust the center anew if the record of a model is damaged', async () => {
    await using dir = await makeDir()
    const paths = getSitePaths(dir.path, {})
    expect((await planCollection(paths, toInput({}))).rules.commanding['study.wear']).toHaveProperty('shape')
    const [file = ''] = await readdir(paths.acceptances)
    await writeFile(join(paths.acceptances, file), '{')
    const { rules, problems } = await planCollection(paths, toInput({}))
    expect(rules.commanding).toEqual({ 'study.wear': {} })
    expect(String(problems.get('CollectorFailing'))).toContain(file)
  })

  it.each([
    [{ columns: ['noise'] }, true],
    [{ window: { rows: 2 } }, true],
    [{ classes: ['fails', 'ok'] }, true],
    [{ output: 'Forecast' }, true],
    [{ takes: ['columns', 'images'] }, true],
    [{ learned: ['heat'] }, false],
  ])('asks about the change %j under any policy: %s', async (change, asks) => {
    await using dir = await makeDir()
    const paths = getSitePaths(dir.path, {})
    await planCollection(paths, toInput({}))
    // The site must remember the model's description even if the center stops assigning the model for a while.
    await planCollection(paths, toInput({ orders: { ...ORDERS, models: [] } }))
    const { questions, rules } = await planCollection(
      paths,
      toInput({ orders: offer({ ...WEAR, ...change }) }),
    )
    expect([questions.length > 0, rules.commanding['study.wear']?.shape === undefined]).toEqual([asks, asks])
  })
})
