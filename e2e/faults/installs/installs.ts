// Kills an agent during an install, rollback or activation. After a restart, the agent must serve an intact copy of
// either the old or the new version.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

import type { InstallerContext, InstallTarget } from '#edge-agent/model-server/install/install-version.ts'
import { installModels } from '#edge-agent/model-server/install/install.ts'
import { restoreModels } from '#edge-agent/model-server/install/restore.ts'
import { KEYS, type PublishOptions, publish } from '#edge-agent/testing/published-models.ts'
import { COMPILE_CACHE_ENV } from '#util/process/testing/bundles.ts'
import { digestHex } from '#util/digest.ts'

import { type AgentDirs, createInstallerContext } from './agent.ts'
import type { CrashingInstall } from './install-and-die.ts'

const PROGRAM = fileURLToPath(new URL('install-and-die.ts', import.meta.url))
const TRAFFIC = { namespace: 'city', name: 'traffic' }
const LATER = '2026-02-01T00:00:00.000Z'
const TO_CONFIRM = { slowerThanSeconds: 0, comparedPercent: 0, shadowPercent: 0, confirm: true }
const never = new AbortController().signal

export const KINDS = {
  'a new version': { before: 2, after: 3, prepared: false },
  'a version of a recreated EdgeModel': { before: 2, after: 4, prepared: false },
  'a version that waited': { before: 2, after: 3, prepared: true },
  'the version before': { before: 2, after: 1, prepared: false },
} as const
export type Kind = keyof typeof KINDS

export interface Point {
  readonly kind: Kind
  readonly step: number
  readonly isUnderWay: boolean
  /** The version served after the restart (`answers`) and after retrying the install (`later`). */
  readonly answers: number | undefined
  readonly later: number | undefined
}

/** Kills the agent at every n-th file system operation, and calls `onPoint` with each result. */
export async function killInstalls(
  { every, kinds }: { every: number; kinds: readonly Kind[] },
  onPoint: (point: Point) => void = () => undefined,
): Promise<Point[]> {
  const root = await mkdtemp(join(tmpdir(), 'installs-'))
  const points: Point[] = []
  try {
    for (const kind of kinds) {
      const node = await prepare(join(root, kind.replaceAll(' ', '-')), kind)
      for (let step = 1, isOver = false; !isOver; step += every) {
        const results = await killTwice(node, step)
        isOver = results.length === 0
        const further = results.map((point) => ({ kind, ...point }))
        further.forEach(onPoint)
        points.push(...further)
      }
    }
    return points
  } finally {
    await rm(root, { recursive: true })
  }
}

/** Kills the agent before and during operation number `step`. Returns nothing if the install ends earlier. */
async function killTwice({ folders, wanted }: Node, step: number): Promise<Omit<Point, 'kind'>[]> {
  const ends = [false, true].map((isUnderWay) => ({ step, isUnderWay }))
  const results = await Promise.all(ends.map(async (end) => await killOnce(folders, wanted, end)))
  return results.flatMap((point) => point ?? [])
}

interface Node {
  readonly folders: AgentDirs
  readonly wanted: InstallTarget
}

/** Sets up a node with versions 1 and 2 installed, and returns the version to install next. */
async function prepare(root: string, kind: Kind): Promise<Node> {
  const folders = { state: join(root, 'state'), blobs: join(root, 'blobs') }
  await mkdir(folders.blobs, { recursive: true })
  const offer = async (options: PublishOptions): Promise<InstallTarget> => {
    const { wanted, manifest, envelope, model } = publish(options)
    await writeFile(join(folders.blobs, digestHex(wanted.manifest.digest)), envelope)
    await writeFile(join(folders.blobs, digestHex(manifest.model.digest)), model)
    return wanted
  }
  const agent = createInstallerContext(folders)
  await restoreModels(agent)
  for (const version of [1, 2]) await installModels(agent, [await offer({ version })], never)
  const { after, prepared } = KINDS[kind]
  const uid = after === 4 ? 'made-anew' : undefined
  const wanted = await offer({ version: after, signed: { created: LATER, uid } })
  if (prepared) await installModels(agent, [{ ...wanted, rules: TO_CONFIRM }], never)
  await stop(agent)
  return { folders, wanted }
}

/** Returns undefined if the install finished before reaching the operation. */
async function killOnce(
  { state, blobs }: AgentDirs,
  wanted: InstallTarget,
  end: Pick<Point, 'step' | 'isUnderWay'>,
): Promise<Omit<Point, 'kind'> | undefined> {
  const folders = { blobs, state: `${state}-${end.step}-${end.isUnderWay}` }
  await cp(state, folders.state, { recursive: true })
  const publicKey = KEYS.publicKey.export({ type: 'spki', format: 'pem' })
  const install: CrashingInstall = { folders, wanted: [wanted], publicKey, ...end }
  const env = { ...process.env, ...COMPILE_CACHE_ENV }
  const child = spawn(process.execPath, [PROGRAM, JSON.stringify(install)], { stdio: 'inherit', env })
  const [, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null]
  if (signal !== 'SIGKILL') return undefined
  const agent = createInstallerContext(folders)
  try {
    await restoreModels(agent)
    const answers = await getServedVersion(agent)
    await installModels(agent, [wanted], never)
    return { ...end, answers, later: await getServedVersion(agent) }
  } finally {
    await stop(agent)
    await rm(folders.state, { recursive: true })
  }
}

/** Returns the served version. Each test model multiplies its input by its version number. */
async function getServedVersion({ catalog }: InstallerContext): Promise<number | undefined> {
  const input = { name: 'x', type: 'float32', shape: [1, 3], data: Float32Array.of(1, 1, 1) } as const
  const outputs = await catalog.serving(TRAFFIC)?.thread.run([input], [])
  return (outputs?.[0]?.data as Float32Array | undefined)?.[0]
}

async function stop({ catalog, crashGuard }: InstallerContext): Promise<void> {
  crashGuard.close()
  for (const { thread } of catalog.all()) await thread.terminate()
}

/** Describes the failure at a kill point, or returns undefined if there is none. */
export function describeFailure({ kind, answers, later }: Point): string | undefined {
  const { before, after } = KINDS[kind]
  if (answers !== before && answers !== after) return `serves version ${answers} after the restart`
  return later === after ? undefined : `serves version ${later} after retrying the install`
}
