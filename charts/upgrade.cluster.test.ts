// Checks that `helm upgrade --reuse-values` from every released chart gives the same result as a fresh installation.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { startApiServer, type ApiServer } from '#e2e/cluster/api-server.ts'
import { checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { hasCommit } from '#e2e/compatibility/release.ts'
import { ADDRESS, CHART, helm, NAMESPACE, renderChart, type Rendered } from './testing/helm.ts'

const RELEASES = ['9a42cf6', '4c8f96b']

/** Only this value has a changed default. The test pins it, because --reuse-values correctly keeps the old default. */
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

async function installRelease(commit: string, values: object): Promise<void> {
  const dir = join(server.folder, commit)
  const archive = `${dir}.tar`
  mkdirSync(dir, { recursive: true })
  await run('git', ['-C', checkoutFolder, 'archive', `--output=${archive}`, `${commit}:charts/tributary`])
  await run('tar', ['-xf', archive, '-C', dir])
  await helm(['install', 'tributary', dir, '--create-namespace', ...onCluster()], values)
}

async function upgrade(values: object = {}): Promise<Rendered[]> {
  await helm(['upgrade', 'tributary', CHART, '--reuse-values', ...onCluster()], values)
  const manifest = await helm(['get', 'manifest', 'tributary', ...onCluster()])
  return parseAllDocuments(manifest).map((document) => document.toJS() as Rendered)
}

// A shallow clone does not have the released charts.
const hasReleases = (await Promise.all(RELEASES.map(hasCommit))).every(Boolean)

describe.skipIf(!hasReleases).each(RELEASES)('helm upgrade --reuse-values from %s', (commit) => {
  afterEach(async () => {
    await helm(['uninstall', 'tributary', ...onCluster()])
  })

  it('keeps the installed values and applies the defaults of newer values', async () => {
    const values = { hub, logLevel: 'debug', agent: { port: 9000 } }
    await installRelease(commit, values)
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
    await installRelease(commit, { hub, crds })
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
    await installRelease(commit, values)
    expect(await upgrade()).toEqual(await renderChart(values))
  })
})
