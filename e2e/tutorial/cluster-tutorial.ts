// Runs the commands of docs/tutorial-cluster.md verbatim on an empty cluster of its own. Only `ssh` is replaced.
import { readFileSync } from 'node:fs'
import { copyFile, rename } from 'node:fs/promises'
import path from 'node:path'
import { binFolder } from '#build/common/paths.ts'
import { silentProgress } from '#build/common/progress.ts'
import { run } from '#build/common/run.ts'
import { toImageArchitecture } from '#build/images/platform.ts'
import { getK3sBundleName, writeK3sBundles } from '#build/release/k3s.ts'
import { packChart, releaseFiles } from '#build/release/release.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { defaultTopology, type Topology } from '#e2e/cluster/topology.ts'
import { ensureImages } from '#e2e/images/ensure.ts'
import { waitForRollout } from '#e2e/product/campaign-status.ts'
import { clusterDown, clusterUp } from '#e2e/product/up.ts'
import { installFromDataDir, resembleK3s } from './k3s.ts'

export const PAGE = readFileSync(new URL('../../docs/tutorial-cluster.md', import.meta.url), 'utf8')

const CLUSTER = 'tutorial'
const TIMEOUT_MS = 10 * 60_000
const TOPOLOGY: Topology = {
  ...defaultTopology,
  nodes: [
    { name: 'server', role: 'cloud' },
    { name: 'pi-1', role: 'edge' },
    { name: 'pi-2', role: 'edge' },
  ],
}

export interface TutorialResult {
  /** The commands after which every node served the trained version. */
  readonly commands: readonly string[]
  readonly output: string
}

const listBlocks = (text: string): string[] =>
  [...text.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, block = '']) => block)

/** `folder` is an empty directory, and `npmPackage` the path of the packed CLI. */
export async function followClusterTutorial(folder: string, npmPackage: string): Promise<TutorialResult> {
  await writeRelease(folder, npmPackage)
  const [setUp = '', rest = ''] = PAGE.split(/^## 4\. .*$/m)
  const commands = listBlocks(setUp).join('').trim().split('\n')
  await clusterDown(silentProgress, CLUSTER)
  try {
    const cluster = await clusterUp(silentProgress, { name: CLUSTER, topology: TOPOLOGY })
    await resembleK3s(cluster)
    let output = ''
    for (const command of commands) {
      // K3s installs in the background. This is the latest moment at which the tutorial must still work.
      const installing = command.startsWith('tributary preflight')
        ? installFromDataDir(cluster, folder)
        : undefined
      const [text] = await Promise.all([runCommand(cluster, folder, command), installing])
      output += text
    }
    await waitForRollout(cluster, { namespace: 'default', name: 'traffic-forecast' }, TIMEOUT_MS, 'v2')
    for (const block of listBlocks(rest)) output += await runLocally(cluster, folder, block)
    return { commands, output }
  } finally {
    await clusterDown(silentProgress, CLUSTER)
  }
}

/** Writes the files of a release that the page uses. All nodes have this machine's processor, whatever the names say. */
export async function writeRelease(folder: string, npmPackage: string): Promise<void> {
  const architecture = toImageArchitecture(process.arch)
  const chart = path.join(folder, releaseFiles.chart)
  await copyFile(npmPackage, path.join(folder, releaseFiles.tool))
  await packChart(chart)
  await ensureImages(silentProgress)
  await writeK3sBundles({ folder, architecture, chart, mtime: new Date(0) })
  for (const [role, named] of [
    ['server', 'amd64'],
    ['edge', 'arm64'],
  ] as const)
    await rename(
      path.join(folder, getK3sBundleName(role, architecture)),
      path.join(folder, getK3sBundleName(role, named)),
    )
}

async function runCommand(cluster: Cluster, folder: string, command: string): Promise<string> {
  const [, node, remote, input] = /^ssh (\S+) sudo (.*) < (\S+)$/.exec(command) ?? []
  if (node === undefined) return runLocally(cluster, folder, command)
  const file = await runLocally(cluster, folder, `realpath ${input ?? ''}`)
  await cluster.copyToNode(node, file.trim(), '/var/tmp/stdin')
  return cluster.execOnNode(node, ['sh', '-c', `cat /var/tmp/stdin | ${remote ?? ''}`])
}

function runLocally(cluster: Cluster, folder: string, script: string): Promise<string> {
  const prefix = path.join(folder, 'npm')
  const environment = {
    KUBECONFIG: cluster.kubeconfig,
    TOOLS: `${prefix}/bin:${binFolder}`,
    npm_config_prefix: prefix,
    npm_config_offline: 'true',
    no_proxy: '*',
  }
  // A failing command's findings are on stdout, and the error quotes only stderr.
  const logged = `PATH=$TOOLS:$PATH; exec 3>&1 >stdout; trap 'cat stdout >&3; cat stdout >&2' EXIT\n${script}`
  return run('bash', ['--norc', '-euc', logged], {
    cwd: folder,
    environment,
    timeoutMs: TIMEOUT_MS,
  })
}
