// Checks that `helm upgrade --reuse-values` from the previous release gives the same result as a fresh installation.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { startApiServer, type ApiServer } from '#e2e/cluster/api-server.ts'
import { checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { FIRST_RELEASE, hasCommit, LAST_RELEASE } from '#e2e/compatibility/release.ts'
import { ADDRESS, CHART, helm, NAMESPACE, renderChart, type Rendered } from './testing/helm.ts'

/**
 * The charts that an installation has gone through. With --reuse-values, Helm never stores a newer chart's defaults, so
 * an installation of the previous release may still have only the values of the first one.
 */
const HISTORIES = [
  { name: 'the previous release', commits: [LAST_RELEASE] },
  { name: 'the previous release with the values of the first', commits: [FIRST_RELEASE, LAST_RELEASE] },
]

/**
 * Only this value's default has changed since the first release.
 * The test pins it, because --reuse-values correctly keeps the old default.
 */
const hub = { address: ADDRESS, resources: { limits: { memory: '2Gi' } } }

/** Only the first test installs the CRDs, because installing them takes most of the time. */
const crds = { install: false }

let server: ApiServer

beforeAll(async () => {
  server = await startApiServer()
}, 180_000)

afterAll(async () => {
  await server.stop()
})

const onCluster = (): string[] => [`--namespace=${NAMESPACE}`, `--kubeconfig=${server.kubeconfig}`]

async function extractChart(commit: string): Promise<string> {
  const dir = join(server.folder, commit)
  const archive = `${dir}.tar`
  mkdirSync(dir, { recursive: true })
  await run('git', ['-C', checkoutFolder, 'archive', `--output=${archive}`, `${commit}:charts/tributary`])
  await run('tar', ['-xf', archive, '-C', dir])
  return dir
}

async function installReleases([first = '', ...later]: readonly string[], values: object): Promise<void> {
  await helm(
    ['install', 'tributary', await extractChart(first), '--create-namespace', ...onCluster()],
    values,
  )
  for (const commit of later)
    await helm(['upgrade', 'tributary', await extractChart(commit), '--reuse-values', ...onCluster()], {})
}

async function upgrade(values: object = {}): Promise<Rendered[]> {
  await helm(['upgrade', 'tributary', CHART, '--reuse-values', ...onCluster()], values)
  const manifest = await helm(['get', 'manifest', 'tributary', ...onCluster()])
  return parseAllDocuments(manifest).map((document) => document.toJS() as Rendered)
}

// A shallow clone does not have the released charts.
const hasReleases = (await Promise.all([FIRST_RELEASE, LAST_RELEASE].map(hasCommit))).every(Boolean)

describe.skipIf(!hasReleases).each(HISTORIES)('helm upgrade --reuse-values from $name', ({ commits }) => {
  afterEach(async () => {
    await helm(['uninstall', 'tributary', ...onCluster()])
  })

  it('keeps the installed values and applies the defaults of newer values', async () => {
    const values = { hub, logLevel: 'debug', agent: { port: 9000 } }
    await installReleases(commits, values)
    expect(await upgrade()).toEqual(await renderChart(values))
  })

  it('applies defaults to the unset fields of a new value, in this upgrade and the next', async () => {
    const added = {
      operator: {
        leaderElection: { leaseDurationSeconds: 90 },
        podSecurityContext: { seLinuxOptions: { level: 's0:c1,c2' } },
      },
      agent: { tls: { secretName: 'agent-tls' }, fetcher: { resources: { limits: { memory: '99Mi' } } } },
      collector: { hostNetwork: false },
      priorityClass: { create: true },
      proxy: { edge: 'http://site:3128' },
    }
    await installReleases(commits, { hub, crds })
    const expected = await renderChart({ hub, crds, ...added })
    expect(await upgrade(added)).toEqual(expected)
    expect(await upgrade()).toEqual(expected)
  })

  it('does not restore a default if the user set the value to null at installation', async () => {
    const nodeSelector = { 'node-role.kubernetes.io/edge': null, site: 'a' }
    const values = {
      hub,
      crds,
      operator: { affinity: null, resources: { limits: { memory: null } } },
      agent: { nodeSelector },
    }
    await installReleases(commits, values)
    expect(await upgrade()).toEqual(await renderChart(values))
  })
})
