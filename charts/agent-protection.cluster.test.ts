// Tests TLS and tokens on the agent's port. Covers the chart's mounts and the Secret that the operator copies for
// collectors.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Registry } from 'prom-client'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createKubectl, captureRejection, type Kubectl } from '#crds/testing/cluster.ts'
import { profileWithSensor } from '#crds/testing/manifests.ts'
import { startApiServer, type ApiServer } from '#e2e/cluster/api-server.ts'
import { testCertificate, type TestCertificate } from '#federation/wire/testing/certificate.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { parseOperatorEnvironment } from '#operator/settings.ts'
import { startOperator, type RunningOperator } from '#operator/start.ts'
import {
  ADDRESS,
  CHART,
  getEnvironment,
  find,
  helm,
  NAMESPACE,
  getPodSpec,
  renderChart,
} from './testing/helm.ts'

const hub = { address: ADDRESS }
const tls = { secretName: 'our-tls' }
const tokens = { secretName: 'our-tokens' }
const ACCOUNT = `system:serviceaccount:${NAMESPACE}:tributary-operator`
const COPY = 'tributary-agent-access'

describe('agent TLS and tokens in the chart', () => {
  it('renders no TLS or token settings by default', async () => {
    const objects = (await renderChart()).filter(({ kind }) => kind !== 'CustomResourceDefinition')
    expect(JSON.stringify(objects)).not.toMatch(/agent-(tls|tokens|access)|"HTTPS"/)
  })

  it.each([
    { name: 'tls', agent: { tls }, scheme: 'HTTPS', keys: ['tls.crt', 'ca.crt'] },
    { name: 'tokens', agent: { tokens }, scheme: undefined, keys: ['inference'] },
  ])(
    'mounts the Secret for $name into the agent, but gives the operator only some keys: $keys',
    async ({ name, agent, scheme, keys }) => {
      const objects = await renderChart({ hub, agent })
      const volume = { name: `agent-${name}`, secret: { secretName: `our-${name}`, defaultMode: 0o440 } }
      const mountPath = `/etc/tributary/agent-${name}`
      const { volumes, containers } = getPodSpec(objects, 'agent')
      expect(volumes.slice(2)).toEqual([volume])
      expect(containers[0]?.args.at(-1)).toBe(`--${name}-folder=${mountPath}`)
      expect(containers[0]).toHaveProperty('volumeMounts.2', { name: volume.name, mountPath, readOnly: true })
      for (const probe of ['livenessProbe', 'readinessProbe'])
        expect(containers[0]).toHaveProperty([probe, 'httpGet'], {
          path: expect.any(String) as string,
          port: 'predict',
          scheme,
        })
      const operator = getPodSpec(objects, 'operator')
      const items = keys.map((key) => ({ key, path: key }))
      expect(operator.volumes.slice(1)).toEqual([
        { ...volume, secret: { ...volume.secret, optional: true, items } },
      ])
      expect(operator.containers[0]).toHaveProperty('volumeMounts.1.mountPath', mountPath)
      expect(getEnvironment(operator, {})[`TRIBUTARY_AGENT_${name.toUpperCase()}_FOLDER`]).toBe(mountPath)
      expect(JSON.stringify(find(objects, 'ClusterRole', 'tributary-operator'))).toContain(COPY)
      expect(JSON.stringify(getPodSpec(objects, 'agent-fetcher'))).not.toContain(volume.name)
    },
  )
})

describe('agent access Secret managed by the operator', () => {
  let server: ApiServer
  let kubectl: Kubectl
  let operator: RunningOperator | undefined
  let dir: string
  let issued: TestCertificate

  beforeAll(async () => {
    server = await startApiServer()
    kubectl = createKubectl(server)
    const values = { hub, agent: { tls, tokens } }
    const target = [`--namespace=${NAMESPACE}`, '--create-namespace', `--kubeconfig=${server.kubeconfig}`]
    await helm(['install', 'tributary', CHART, ...target], values)
    dir = join(server.folder, 'mounted')
    mkdirSync(dir)
    issued = await testCertificate('agent.example')
    const files = {
      'tls.crt': `${issued.certificate}\n${issued.key}`,
      'ca.crt': issued.authority,
      inference: 'one\n',
    }
    for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text)
    const provided = { POD_NAME: 'tributary-operator-0', POD_NAMESPACE: NAMESPACE }
    const environment = parseOperatorEnvironment({
      ...getEnvironment(getPodSpec(await renderChart(values), 'operator'), provided),
      TRIBUTARY_AGENT_TLS_FOLDER: dir,
      TRIBUTARY_AGENT_TOKENS_FOLDER: dir,
      // No hub runs here.
      TRIBUTARY_HUB_ADDRESS: `127.0.0.1:${String(await findStablePort())}`,
      TRIBUTARY_HEALTH_PORT: '0',
      KUBECONFIG: await server.kubeconfigFor(ACCOUNT, ['system:authenticated', 'system:serviceaccounts']),
    })
    operator = await startOperator(environment, { ...createHarness(), registry: new Registry() })
  }, 240_000)

  afterAll(async () => {
    await operator?.stop()
    await server.stop()
  })

  const pollOptions = { timeout: 90_000, interval: 500 }
  const apply = (name: string, spec = {}) => kubectl(['apply', '--filename=-'], profileWithSensor(spec, name))

  async function readCopy(): Promise<{ owners: string[]; files: Record<string, string> } | undefined> {
    const text = await kubectl(['get', 'secret', COPY, '--ignore-not-found', '--output=json'])
    if (text === '') return undefined
    const { metadata, data } = JSON.parse(text) as {
      metadata: { ownerReferences: { name: string }[] }
      data: Record<string, string>
    }
    return {
      owners: metadata.ownerReferences.map(({ name }) => name).sort(),
      files: Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value).trim()])),
    }
  }

  it('copies certificates and tokens for collectors, but not the private key', async () => {
    await apply('first')
    const files = { 'tls.crt': issued.certificate, 'ca.crt': issued.authority, inference: 'one' }
    await expect.poll(readCopy, pollOptions).toEqual({ owners: ['first'], files })
    const pod = () => kubectl(['get', 'daemonsets', '--output=jsonpath={.items[*].spec.template.spec}'])
    await expect.poll(pod, pollOptions).toContain(`"mountPath":"/secrets/${COPY}"`)
  })

  it('updates the Secret copy that all profiles in a namespace share', async () => {
    writeFileSync(join(dir, 'inference'), 'one\ntwo\n')
    await apply('second')
    await expect
      .poll(readCopy, pollOptions)
      .toMatchObject({ owners: ['first', 'second'], files: { inference: 'one\ntwo' } })
  })

  it('deletes the Secret copy when no profile has actuators', async () => {
    await apply('first', { actuators: undefined })
    await expect.poll(readCopy, pollOptions).toMatchObject({ owners: ['second'] })
    await apply('second', { actuators: undefined })
    await expect.poll(readCopy, pollOptions).toBeUndefined()
  })

  it("does not let the operator create other Secrets or read the agents' Secrets", async () => {
    const other = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'other' } }
    const as = `--as=${ACCOUNT}`
    for (const rejection of [
      await captureRejection(kubectl(['create', '--filename=-', as], other)),
      await captureRejection(kubectl(['apply', '--server-side', '--filename=-', as], other)),
      await captureRejection(kubectl(['get', 'secret', tls.secretName, `--namespace=${NAMESPACE}`, as])),
    ])
      expect(rejection).toContain('forbidden')
  })
})
