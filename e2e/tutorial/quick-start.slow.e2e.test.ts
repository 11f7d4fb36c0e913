// Tests the quick start on four nodes, other ways to install on one node, and `helm test` with TLS and with failures.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { silentProgress } from '#build/common/progress.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { NAMESPACE } from '#e2e/product/install.ts'
import { clusterDown, imagesUp } from '#e2e/product/up.ts'
import { testCertificate } from '#federation/wire/testing/certificate.ts'
import { listMissingLines, readBlocks } from './guide.ts'
import { installFromDataDir, unpackBundles } from './k3s.ts'
import * as readme from './quick-start.ts'

const CLUSTER = 'quick-start-slow'
const MINUTE = 60_000
const POLL = { timeout: 3 * MINUTE, interval: 2000 }
const { PASSED } = readme
const [LABEL = '', INSTALL = ''] = readme.QUICK_START.start.split('\n')
const IN_SYSTEM = `--namespace=${NAMESPACE}`
const UPGRADE = `helm upgrade tributary charts/tributary ${IN_SYSTEM} --reuse-values --wait`
/** Makes an uninstall delete the CRDs and all their objects. The test thus notices a finalizer that blocks it. */
const FORGETFUL = '--set crds.keep=false'

let cluster: Cluster
const run = (script: string): Promise<string> => readme.runInCheckout(cluster, script)

async function expectCleanUninstall(): Promise<void> {
  expect(await run(`helm uninstall tributary ${IN_SYSTEM} --wait --timeout 2m`)).toContain('uninstalled')
  expect(await run('kubectl get customresourcedefinitions --output=name')).toBe('')
}

async function expectFailure(cause: RegExp): Promise<void> {
  const output = await readme.runHelmTest(cluster)
  expect(output).toMatch(/exit status 1\n$/)
  expect(output).toMatch(cause)
  expect(output).not.toMatch(/^FAIL +edge-1/m)
}

afterAll(() => clusterDown(silentProgress, CLUSTER), 10 * MINUTE)

it('shows what the README and the install guide show, on four nodes', async () => {
  cluster = await readme.startCluster(CLUSTER, ['server', ...readme.EDGE_NODES])
  expect(await run(readme.QUICK_START.start)).not.toContain('WARNING')
  expect(await readme.awaitShownOutput(cluster)).toMatch(
    /10\/10 +4\/4 +0\.9[^]* 4\/4 [^]*"model_version":"2"/,
  )
  const output = await readme.runHelmTest(cluster)
  const shown = readBlocks('install')
    .find(({ text }) => text.startsWith('Testing on'))
    ?.text.split('\n')
  expect(listMissingLines([...(shown ?? ['a block']), 'exit status 0'], output), output).toEqual([])
  expect(output).toMatch(/exit status 0\n$/)
})

describe('on one node', () => {
  beforeAll(async () => {
    cluster = await readme.startCluster(CLUSTER, readme.EDGE_NODES.slice(0, 1))
    await run(readme.START_ON_ONE_NODE)
  }, 60 * MINUTE)

  it('finds an agent on the pod network', async () => {
    await run(`${UPGRADE} --set agent.hostNetwork=false`)
    expect(await readme.runHelmTest(cluster)).toMatch(PASSED)
  })

  it('removes the data in an uninstall', async () => {
    await run(`kubectl delete -k examples/quickstart; helm uninstall tributary ${IN_SYSTEM} --wait`)
    const list = () => cluster.execOnNode('edge-1', ['ls', '-A', '/var/lib/tributary-example'])
    await expect.poll(list, POLL).toBe('')
  })

  it("installs from both of K3s' bundles", async () => {
    const folder = await mkdtemp(path.join(tmpdir(), 'tributary-bundles-'))
    onTestFinished(() => rm(folder, { recursive: true, force: true }))
    await unpackBundles(cluster, 'edge-1', folder)
    await installFromDataDir(cluster, folder, ['--values=charts/tributary/values-one-node.yaml'])
    expect(await readme.runHelmTest(cluster)).toMatch(PASSED)
  })
})

describe('helm test', () => {
  beforeAll(async () => {
    cluster = await readme.startCluster(CLUSTER, ['server', 'edge-1', 'edge-2'])
    await run(LABEL.replace(/ edge-[3-9]/g, ''))
  }, 60 * MINUTE)

  const install = (flags = ''): Promise<string> =>
    run(`${INSTALL.replace(' --set exampleData.enabled=true', '')} ${FORGETFUL} ${flags}`)

  it('passes twice with TLS and tokens, beside a namespace with shared nodes', async () => {
    const folder = await mkdtemp(path.join(tmpdir(), 'tributary-tls-'))
    onTestFinished(() => rm(folder, { recursive: true, force: true }))
    const { certificate, key, authority } = await testCertificate('agent.example')
    const files = { 'tls.crt': certificate, 'tls.key': key, 'ca.crt': authority }
    for (const [name, text] of Object.entries(files)) await writeFile(path.join(folder, name), text)
    await run(`kubectl label namespace default tributary.dev/shared-nodes=true
      kubectl create namespace ${NAMESPACE}
      kubectl create secret generic agent-tls ${IN_SYSTEM} --from-file=${folder}
      kubectl create secret generic agent-tokens ${IN_SYSTEM} --from-literal=inference=${'a'.repeat(32)}`)
    await install('--set agent.tls.secretName=agent-tls,agent.tokens.secretName=agent-tokens')
    expect(await readme.runHelmTest(cluster)).toMatch(PASSED)
    expect(await readme.runHelmTest(cluster)).toMatch(PASSED)
    await expect.poll(() => readme.listRemains(cluster), POLL).toEqual(['pod/tributary-helm-test'])
    await expectCleanUninstall()
  })

  it('names a node that cannot reach the hub', async () => {
    const rule =
      '-t raw %s PREROUTING -p tcp --dport 30843 -j DROP; iptables -t raw %s OUTPUT -p tcp --dport 30843 -j DROP'
    const iptables = (verb: string) =>
      cluster.execOnNode('edge-2', ['sh', '-ec', `iptables ${rule.replaceAll('%s', verb)}`])
    await iptables('-I')
    onTestFinished(async () => {
      await iptables('-D')
    })
    await install()
    await expectFailure(/^FAIL +edge-2: .* not connected to the hub.*hub\.address/m)
    await expectCleanUninstall()
  })

  it('names a node that lacks the image', async () => {
    await install('--set image.edgeAgent.pullPolicy=Never')
    await cluster.execOnNode('edge-2', [
      'sh',
      '-ec',
      'ctr -n k8s.io images rm $(ctr -n k8s.io images ls -q | grep edge-agent)',
    ])
    onTestFinished(() => imagesUp(cluster, silentProgress))
    await expectFailure(/^FAIL +edge-2: .*ErrImageNeverPull.*Import the edge image/m)
    await expectCleanUninstall()
  })

  it('blocks no uninstall if it is killed while the hub is down', async () => {
    await install()
    await run(`kubectl scale statefulset/tributary-hub ${IN_SYSTEM} --replicas=0
      ${readme.QUICK_START.test} >/dev/null 2>&1 &
      for kind in edgemodel federatedround; do
        kubectl wait $kind/tributary-helm-test ${IN_SYSTEM} --for=create --timeout=2m
        kubectl wait $kind/tributary-helm-test ${IN_SYSTEM} --for=jsonpath={.status.phase} --timeout=2m
      done
      kill -KILL $!`)
    await expectCleanUninstall()
  })
})
