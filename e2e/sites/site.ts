// Runs `tributary join` as its owner would.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parse } from 'yaml'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'
import { writeDurably } from '#util/files/durable.ts'
import { readRecord } from '#util/files/records.ts'
import { findFreePorts } from '#local/free-ports.ts'
import type { SiteResource } from '#operator/runtime/custom-resources.ts'
import { LocalStatus, getSitePaths, type SitePaths } from '#site-agent/state.ts'
import { BoundProcess } from '../cluster/bound-process.ts'
import { eventually, runCli } from './center.ts'

export interface TestSite {
  readonly name: string
  readonly paths: SitePaths
  readonly port: number
  readonly program: BoundProcess
  readonly manifest: SiteResource
  readonly setPolicy: (policy: object) => Promise<void>
  readonly readStatus: () => Promise<LocalStatus | undefined>
  readonly command: (...words: string[]) => Promise<string>
  /** Resolves with the campaign's entry once it has the state. */
  readonly reach: (campaign: string, state: string) => Promise<LocalStatus['campaigns'][number]>
}

interface TestSiteOptions {
  readonly name: string
  readonly folder: string
  readonly hub: string
  readonly trust: string
  readonly flags: readonly string[]
  readonly policy?: object
  /** A command that runs the program, for example in a network namespace. */
  readonly prefix?: readonly string[]
}

export async function startSite({
  name,
  folder,
  hub,
  trust,
  flags,
  policy,
  prefix = [],
}: TestSiteOptions): Promise<TestSite> {
  const paths = getSitePaths(join(folder, name), {})
  const state = `--state-folder=${paths.root}`
  const policyFile = join(folder, `${name}.yaml`)
  const setPolicy = (value: object) => writeDurably(policyFile, JSON.stringify(value))
  if (policy) await setPolicy(policy)
  const [port = 0] = await findFreePorts(1)
  const args = [
    'join',
    hub,
    `--trust=${trust}`,
    `--name=${name}`,
    `--port=${port}`,
    state,
    ...flags,
    ...(policy ? [`--policy=${policyFile}`] : []),
  ]
  const program = new BoundProcess(
    [...prefix, process.execPath, CLI_PROGRAM, ...args],
    join(folder, `${name}.log`),
  )
  program.start()
  const readStatus = () => readRecord(paths.status, LocalStatus)
  await eventually(`site ${name} to start`, readStatus)
  return {
    name,
    paths,
    port,
    program,
    setPolicy,
    readStatus,
    manifest: parse(await readFile(paths.manifest, 'utf8')) as SiteResource,
    command: (...words: string[]) => runCli('site', ...words, state),

    reach: (campaign: string, wanted: string) =>
      eventually(`${campaign} to be ${wanted} at ${name}`, async () =>
        (await readStatus())?.campaigns.find(
          (each) => each.name.endsWith(`/${campaign}`) && each.state === wanted,
        ),
      ),
  }
}
