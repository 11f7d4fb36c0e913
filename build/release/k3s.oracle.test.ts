// Gives the bundle's manifest to K3s' own Helm controller, which also installs the HelmChart CRD. Building the
// controller takes minutes, so only `make faults` runs this.
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startApiServer, type ApiServer } from '#e2e/cluster/api-server.ts'
import { BoundProcess } from '#e2e/cluster/bound-process.ts'
import { toolCacheFolder } from '../common/paths.ts'
import { silentProgress } from '../common/progress.ts'
import { run } from '../common/run.ts'
import { apiServerTools } from '../tools/tool-list.ts'
import { ensureTools, toolPath } from '../tools/tools.ts'
import { buildHelmChartManifest } from './k3s.ts'
import { packChart } from './release.ts'

let server: ApiServer
let controller: BoundProcess
let chart: Buffer

const kubectl = (args: string[], input = ''): Promise<string> =>
  run(toolPath('kubectl'), [`--kubeconfig=${server.kubeconfig}`, '--namespace=kube-system', ...args], {
    input,
  })

const apply = (manifest: string): Promise<string> =>
  kubectl(['apply', '--validate=strict', '--filename=-'], manifest)

beforeAll(async () => {
  await ensureTools([...apiServerTools, 'helm-controller'], {
    cacheFolder: toolCacheFolder,
    progress: silentProgress,
  })
  server = await startApiServer()
  const command = [toolPath('helm-controller'), `--kubeconfig=${server.kubeconfig}`]
  controller = new BoundProcess(command, path.join(server.folder, 'helm-controller.log'))
  controller.start()
  await controller.waitUntil(() =>
    kubectl(['get', 'helmcharts']).then(
      () => true,
      () => false,
    ),
  )
  await packChart(path.join(server.folder, 'chart.tgz'))
  chart = await readFile(path.join(server.folder, 'chart.tgz'))
}, 60 * 60_000)

afterAll(async () => {
  await controller.kill()
  await server.stop()
})

it.each([
  ['createNamespace', 'createNamespaces', 'unknown field'],
  ['abort', 'stop', 'Unsupported value'],
])('the CRD rejects the manifest if %s becomes %s', async (right, wrong, error) => {
  await expect(apply(buildHelmChartManifest(chart).replace(right, wrong))).rejects.toThrow(error)
})

it('the controller starts a job that installs the embedded chart and never reinstalls it', async () => {
  await apply(buildHelmChartManifest(chart))
  for (const object of ['job/helm-install-tributary', 'configmap/chart-content-tributary'])
    await kubectl(['wait', '--for=create', object])
  const job = await kubectl(['get', 'job/helm-install-tributary', '--output=jsonpath={..containers[0]}'])
  const { args, env } = JSON.parse(job) as { args: string[]; env: object[] }
  expect(args).toEqual(['install', '--namespace', 'tributary-system', '--create-namespace'])
  expect(env).toContainEqual({ name: 'FAILURE_POLICY', value: 'abort' })
  expect(await kubectl(['get', 'configmap/chart-content-tributary', '--output=jsonpath={.data.*}'])).toBe(
    chart.toString('base64'),
  )
}, 60_000)
