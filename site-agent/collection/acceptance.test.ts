// Tests the site's model guard with the agent's real installer and store, against a center that offers any version.
import { generateKeyPairSync } from 'node:crypto'
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { expect, it } from 'vitest'
import { Catalog } from '#edge-agent/model-server/install/catalog.ts'
import { CrashLoopGuard } from '#edge-agent/model-server/install/crash-loop-guard.ts'
import type { InstallerContext } from '#edge-agent/model-server/install/install-version.ts'
import { installModels } from '#edge-agent/model-server/install/install.ts'
import { restoreModels } from '#edge-agent/model-server/install/restore.ts'
import { ShadowTrials } from '#edge-agent/model-server/install/shadow-trials.ts'
import type { ModelThread } from '#edge-agent/model-server/runtime/model-thread.ts'
import { NO_RUNTIME } from '#edge-agent/model-server/runtime/no-runtime.ts'
import { ModelStore } from '#edge-agent/model-server/store/store.ts'
import { KEYS, type PublishOptions, type Published, publish } from '#edge-agent/testing/published-models.ts'
import { Random } from '#training/random.ts'
import { digestHex } from '#util/digest.ts'
import { writeDecision } from '../review/decisions.ts'
import { type Question, type SitePaths, getSitePaths } from '../state.ts'
import { WEAR, aSiteProfile } from '../testing/profiles.ts'
import { ModelGuard } from '../work/model-guard.ts'
import { planCollection } from './collection.ts'
import { type ActiveVersion, findObjection } from './rules.ts'

const PROFILES = [aSiteProfile(), aSiteProfile({ actuators: undefined }), undefined]
const MODEL = { namespace: 'study', name: 'wear' }
const never = new AbortController().signal

class Plant {
  readonly keys = [KEYS.publicKey]
  question: Question | undefined
  profile = PROFILES[0]
  facts = WEAR
  learned: unknown
  stopped: unknown
  readonly #paths: SitePaths
  readonly #blobs = new Map<string, Uint8Array>()
  readonly #acceptance: 'Automatic' | 'EachVersion'
  readonly #guard = new ModelGuard({ commanding: {}, assigned: [] }, '')
  #context!: InstallerContext
  #wanted: Published[] = []
  #ordered: string[] = []
  #signedMs = 0

  constructor(root: string, acceptance: 'Automatic' | 'EachVersion' = 'EachVersion') {
    this.#paths = getSitePaths(root, {})
    this.#acceptance = acceptance
  }

  /** The digest of the version whose predictions the collector would get, and that therefore drives the actuators. */
  get commanding(): string | undefined {
    const found = this.#context.catalog.find('study.wear')
    const isAdmitted = found.kind === 'found' && this.#guard.admits('study.wear', found.serving)
    return isAdmitted ? found.serving.manifest.model.digest : undefined
  }

  async restart(): Promise<void> {
    const store = new ModelStore(join(this.#paths.agent, 'models'))
    const keys = () => [...this.keys]
    const catalog = new Catalog(undefined, keys)
    const downloadFolder = join(this.#paths.agent, 'downloads')
    this.#guard.watch(catalog)
    this.#context = {
      store,
      catalog,
      keys,
      downloadFolder,
      guard: this.#guard,
      crashGuard: new CrashLoopGuard({ store, circumstances: String((this.#signedMs += 1)) }),
      trials: new ShadowTrials({ store, circumstances: '', counts: catalog.counts }),
      download: async ({ digest }) => {
        await mkdir(downloadFolder, { recursive: true })
        await writeFile(join(downloadFolder, digestHex(digest)), this.#blobs.get(digest) ?? '')
        return join(downloadFolder, digestHex(digest))
      },
      // No prediction is computed here; plant.cluster.test.ts runs real models.
      loader: {
        runGuarded: (_digest, work) => work(),
        smokeTest: () => Promise.resolve(),
        rebuild: () => Promise.reject(new Error('no delta was offered')),
        load: () => Promise.resolve(NO_RUNTIME as ModelThread),
      },
      log: pino({ level: 'silent' }),
    }
    await restoreModels(this.#context)
  }

  /** Offers a version with a fresh signature, as the hub does for a rollback. Returns the digest of its file. */
  offer(options: PublishOptions, uid = 'first'): string {
    const created = new Date((this.#signedMs += 1000)).toISOString()
    const published = publish({ ...MODEL, ...options, signed: { uid, created } })
    this.#blobs.set(published.wanted.manifest.digest, published.envelope)
    this.#blobs.set(published.manifest.model.digest, published.model)
    this.#wanted = [published]
    this.#ordered = published.manifest.name === MODEL.name ? [uid] : []
    return published.manifest.model.digest
  }

  withdraw({ fromOrders = true } = {}): void {
    this.#wanted = []
    if (fromOrders) this.#ordered = []
  }

  async decide(isApproved: boolean, id = this.question?.id ?? ''): Promise<void> {
    await writeDecision(this.#paths, id, { formatVersion: 1, isApproved, time: '', review: [] })
  }

  /** Runs one cycle: the site plans its rules, the agent installs models, and the site plans again. */
  async settle(): Promise<void> {
    await this.#plan()
    await installModels(
      this.#context,
      this.#wanted.map(({ wanted }) => wanted),
      never,
    )
    await this.#plan()
  }

  async #plan(): Promise<void> {
    const models = this.#ordered.map((uid) => ({ ...MODEL, uid, facts: this.facts }))
    const { rules, questions, plan } = await planCollection(this.#paths, {
      profile: this.profile,
      policy: { acceptance: this.#acceptance },
      orders: { formatVersion: 1, serial: 1, siteKey: '', assignments: [], running: [], models },
      served: this.#guard.report(),
      report: undefined,
      crash: undefined,
    })
    this.#guard.setRules(rules)
    this.question = questions[0]
    this.stopped = rules.stopped
    this.learned = plan?.learned
  }
}

const makeDir = () => mkdtempDisposable(join(tmpdir(), 'tributary-acceptance-'))

it.each([1, 2, 3, 4, 5, 6])(
  'in history %i, only the version accepted last commands, without a gap',
  async (seed) => {
    await using dir = await makeDir()
    const plant = new Plant(dir.path)
    const random = new Random(seed)
    const draw = (count: number): number => random.below(count)
    let accepted: string | undefined
    const accept = async (): Promise<void> => {
      if (!plant.question) return
      accepted = /sha256:\w+/.exec(plant.question.review.join())?.[0]
      await plant.decide(true)
    }
    const steps: (() => unknown)[] = [
      () => plant.offer({ version: 1 + draw(4) }),
      () => plant.offer({ version: 1 + draw(4) }),
      () =>
        plant.offer({ version: 1, model: publish({ version: 1 + draw(6) }).model }, `recreated-${draw(2)}`),
      () => plant.offer({ name: 'study.wear', version: 1 + draw(4) }),
      () => plant.withdraw(),
      () => plant.restart(),
      async () => {
        plant.profile = PROFILES[1 + draw(2)]
        await plant.settle()
        plant.profile = PROFILES[0]
      },
      accept,
      accept,
    ]
    await plant.restart()
    const seen = new Set<string | undefined>()
    for (let step = 0; step < 40; step++) {
      await steps[draw(steps.length)]?.()
      await plant.settle()
      expect(plant.commanding, `step ${step}`).toBe(accepted)
      seen.add(accepted)
    }
    expect(seen.size).toBeGreaterThan(1)
  },
)

it('holds the accepted version after the center has retired its key', async () => {
  await using dir = await makeDir()
  const plant = new Plant(dir.path)
  await plant.restart()
  const first = plant.offer({ version: 1 })
  await plant.settle()
  await plant.decide(true)
  await plant.settle()
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  plant.keys.splice(0, 1, publicKey)
  plant.offer({ version: 2, key: privateKey })
  await plant.settle()
  expect(plant.commanding).toBe(first)
  await plant.restart()
  await plant.settle()
  expect(plant.commanding).toBe(first)
})

it('lets the owner take back a withdrawal while a newer version waits', async () => {
  await using dir = await makeDir()
  const plant = new Plant(dir.path)
  await plant.restart()
  const first = plant.offer({ version: 1 })
  await plant.settle()
  const { id } = plant.question ?? {}
  for (const isApproved of [true, false, true]) {
    await plant.decide(isApproved, id)
    await plant.settle()
    plant.offer({ version: 2 })
    await plant.settle()
    expect([plant.commanding, plant.stopped]).toEqual(isApproved ? [first, []] : [undefined, ['study.wear']])
  }
})

it("judges an accepted version by its own facts, and not by a newer model's", async () => {
  await using dir = await makeDir()
  const plant = new Plant(dir.path)
  await plant.restart()
  plant.facts = { ...WEAR, learned: ['heat'] }
  plant.offer({ version: 1 })
  await plant.settle()
  await plant.decide(true)
  await plant.settle()
  plant.facts = WEAR
  plant.offer({ version: 2 }, 'recreated')
  await plant.settle()
  expect(plant.learned).toEqual([['study.wear', ['heat']]])
  await plant.decide(true)
  await plant.settle()
  expect(plant.learned).toEqual([])
})

it('without acceptance, obeys no other model, and loses its model only by the signed orders', async () => {
  await using dir = await makeDir()
  const plant = new Plant(dir.path, 'Automatic')
  await plant.restart()
  const first = plant.offer({ version: 1 })
  await plant.settle()
  plant.withdraw({ fromOrders: false })
  await plant.settle()
  expect(plant.commanding).toBe(first)
  plant.offer({ name: 'study.wear' })
  await plant.settle()
  expect(plant.commanding).toBeUndefined()
})

it.each([
  [{}, false, undefined],
  [{ columns: [], classes: [] }, false, undefined],
  [{ columns: ['noise'] }, false, 'OtherShape'],
  [{ rows: 2 }, false, 'OtherShape'],
  [{ classes: ['fails', 'ok'] }, false, 'OtherShape'],
  [{}, true, 'Personalized'],
])(
  'an accepted file that declares %j, personalized %s, has the objection %s',
  (changes, isPersonalized, objection) => {
    const active = {
      digest: 'a',
      isPersonalized,
      declared: { ...WEAR, rows: 1, ...changes },
    } as unknown as ActiveVersion
    expect(findObjection({ shape: WEAR, digests: ['a'] }, active)).toBe(objection)
  },
)
