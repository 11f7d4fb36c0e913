// Runs the commands with which the chart's README upgrades the agents zone by zone.
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { run } from '#build/common/run.ts'
import { row, type Row } from '#build/report/rows.ts'
import { toolPath } from '#build/tools/tools.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import type { Ref } from '#e2e/product/campaign-status.ts'
import { CHART, edgeNodes, installRelease, type Release } from '#e2e/product/install.ts'
import { getPod } from '#e2e/product/pod-processes.ts'
import { withRequestLoad } from '#e2e/product/request-load.ts'
import { ResponseLog } from '#e2e/product/response-log.ts'

/** Ignores the failures of the node whose turn it is. */
class OtherZonesLog extends ResponseLog {
  upgrading = ''

  override recordFailure(node: string, model: string, message: string): void {
    if (node !== this.upgrading) super.recordFailure(node, model, message)
  }
}

/** Expects one edge node in each zone. */
export async function upgradeByZone(cluster: Cluster, ref: Ref, release: Release): Promise<Row[]> {
  const readme = await readFile(path.join(CHART, 'README.md'), 'utf8')
  const [, recipe] = /\*\*Zone by zone\.\*\*.*?```sh\n(.*?)```/s.exec(readme) ?? []
  if (recipe === undefined) throw new Error("the chart's README has no commands under 'Zone by zone'")
  const PATH = `${path.dirname(toolPath('kubectl'))}:${process.env['PATH']}`
  const log = new OtherZonesLog()
  const upgrade = async (): Promise<void> => {
    const agent = { updateStrategy: 'OnDelete', podAnnotations: { upgraded: 'yes' } }
    await installRelease(cluster, { ...release, values: { agent } })
    for (const { name, zone } of cluster.nodes) {
      if (zone === undefined) continue
      log.upgrading = name
      const environment = { PATH, KUBECONFIG: cluster.kubeconfig, ZONE: zone }
      const output = await run('sh', ['-c', recipe], { environment, timeoutMs: 600_000 })
      if (output.includes('is not ready')) throw new Error(output)
    }
  }
  const { requests } = await withRequestLoad(cluster, [ref], upgrade, log)
  const agents = await Promise.all(edgeNodes(cluster).map((node) => getPod(cluster, node, 'agent')))
  const upgraded = agents.filter(({ metadata }) => metadata.annotations?.['upgraded'] === 'yes')
  return [
    row({
      name: 'agents upgraded zone by zone',
      value: upgraded.length,
      goal: agents.length,
      unit: 'agents',
    }),
    row({
      name: 'failed requests in the other zone',
      value: requests.failed,
      goal: 0,
      direction: 'atMost',
      unit: 'requests',
      note: [`${requests.answered} answered in both`, ...requests.examples].join('; '),
    }),
  ]
}
