// Runs `tributary preflight` on a campaign folder that is never applied, and runs the fixes that it prints.
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { CampaignReport } from '#cli/preflight/campaign.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { EXAMPLE } from './campaign-namespace.ts'
import { exampleFolder } from './example.ts'
import { edgeNodes, listObjects, namespaceManifest } from './install.ts'

const PIXELS = Array.from({ length: 784 }, (_, index) => `p${index}`)
const TABLE = `label,${PIXELS.join()}\n${`7,${PIXELS.map(() => 0).join()}\n`.repeat(10)}`

interface Run {
  readonly exitCode: number | null
  /** An entry such as `edge-a1 DataDenied` for each failed check. */
  readonly failures: string[]
  readonly notRun: number
  readonly getCommand: (node: string) => string
}

/** The digits example with a data directory of its own, and correct data on every edge node. */
export class PreflightSite implements AsyncDisposable {
  readonly cluster: Cluster
  readonly namespace: string
  readonly folder: string
  /** The data set's path on the nodes. */
  readonly dataFile: string
  /** A correct file on every node, outside the data set's directory. */
  readonly spareFile: string

  private constructor(cluster: Cluster, namespace: string, folder: string) {
    this.cluster = cluster
    this.namespace = namespace
    this.folder = folder
    this.dataFile = `/srv/${namespace}/data/samples.csv`
    this.spareFile = `/srv/${namespace}/spare.csv`
  }

  static async create(cluster: Cluster, namespace: string): Promise<PreflightSite> {
    const site = new PreflightSite(cluster, namespace, await mkdtemp(path.join(tmpdir(), 'tributary-site-')))
    for (const name of ['manifests', 'model.onnx'])
      await cp(path.join(exampleFolder(EXAMPLE), name), path.join(site.folder, name), { recursive: true })
    const profile = `${site.folder}/manifests/device-profile.yaml`
    const table = `${site.folder}/table.csv`
    await writeFile(profile, (await readFile(profile, 'utf8')).replace(/\/srv\/.*/, site.dataFile))
    await writeFile(table, TABLE)
    for (const node of edgeNodes(cluster)) {
      await site.onNode(node, `rm -rf /srv/${namespace}`)
      for (const target of [site.dataFile, site.spareFile]) await cluster.copyToNode(node, table, target)
    }
    await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(namespaceManifest(namespace)) })
    return site
  }

  start(...flags: string[]): ChildProcessByStdio<null, Readable, null> {
    const connection = [`--namespace=${this.namespace}`, `--kubeconfig=${this.cluster.kubeconfig}`]
    const args = [CLI_PROGRAM, 'preflight', this.folder, ...connection, ...flags]
    return spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  }

  async run(): Promise<Run> {
    const child = this.start('--output=json')
    const [output] = await Promise.all([text(child.stdout), once(child, 'close')])
    const [report] = (JSON.parse(output) as { campaigns: [CampaignReport] }).campaigns
    const outcomes = report.nodes.flatMap(({ name, checks }) =>
      Object.values(checks).map((outcome) => ({ node: name, ...outcome })),
    )
    const failed = outcomes.filter(({ status }) => status === 'Failed')
    return {
      exitCode: child.exitCode,
      failures: failed.map(({ node, reason }) => `${node} ${reason}`),
      notRun: outcomes.filter(({ status }) => status === 'NotRun').length,
      getCommand: (node: string): string => failed.find((each) => each.node === node)?.command ?? 'false',
    }
  }

  /** The nodes' shell is root already. FILE is the placeholder of a printed command. */
  async onNode(node: string, command: string): Promise<string> {
    const script = `sudo() { "$@"; }; cd /srv; ${command.replace(' FILE ', ` ${this.spareFile} `)}`
    return await this.cluster.execOnNode(node, ['sh', '-c', script])
  }

  async countPods(): Promise<number> {
    const flags = [`--namespace=${this.namespace}`, '--selector=tributary.dev/preflight']
    return (await listObjects(this.cluster, 'pods', ...flags)).length
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.folder, { recursive: true })
  }
}

/** Seeds a mistake in the data of three nodes, and leaves the fourth correct. */
export async function findDataMistakes(cluster: Cluster, namespace: string): Promise<Run & { pods: number }> {
  await using site = await PreflightSite.create(cluster, namespace)
  const [missing = '', denied = '', misnamed = ''] = edgeNodes(cluster)
  await site.onNode(missing, `rm ${site.dataFile}`)
  await site.onNode(denied, `chmod 600 ${site.dataFile}`)
  await site.onNode(misnamed, `sed -i 1s/label/digit/ ${site.dataFile}`)
  return { ...(await site.run()), pods: await site.countPods() }
}
