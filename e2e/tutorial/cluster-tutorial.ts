// Runs the commands of docs/tutorial-cluster.md on a new cluster. They run verbatim, with two exceptions: `ssh`
// commands run directly in the node's container, and `make release` builds only the files that the page uses.
import { readFileSync } from 'node:fs'
import { copyFile, mkdir, rename, symlink } from 'node:fs/promises'
import path from 'node:path'
import { binFolder, checkoutFolder } from '#build/common/paths.ts'
import { silentProgress } from '#build/common/progress.ts'
import { run } from '#build/common/run.ts'
import { getK3sBundleName } from '#build/release/k3s.ts'
import { releaseFiles } from '#build/release/release.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { defaultTopology, type Topology } from '#e2e/cluster/topology.ts'
import { clusterDown, clusterUp } from '#e2e/product/up.ts'
import { parseBlocks, writeOwnTables } from './guide.ts'
import { ARCHITECTURE, importFromDataDir, resembleK3s, writeBundles } from './k3s.ts'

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

const BLOCKS = parseBlocks(PAGE).flatMap(({ language, text }) => (language === 'sh' ? [text] : []))

/** `folder` is an empty directory, and `npmPackage` the path of the packed CLI. Returns the commands' output. */
export async function followClusterTutorial(folder: string, npmPackage: string): Promise<string> {
  for (const name of ['charts', 'examples'])
    await symlink(path.join(checkoutFolder, name), path.join(folder, name))
  await writeOwnTables(folder)
  await clusterDown(silentProgress, CLUSTER)
  try {
    const cluster = await clusterUp(silentProgress, { name: CLUSTER, topology: TOPOLOGY })
    await resembleK3s(cluster)
    let output = ''
    for (const command of BLOCKS.flatMap((block) =>
      block.startsWith('ssh ') ? block.split('\n') : [block],
    )) {
      if (command.includes('helm install')) await importFromDataDir(cluster)
      if (command === 'make release') await writeRelease(path.join(folder, 'dist/release'), npmPackage)
      else output += await runCommand(cluster, folder, command)
    }
    return output
  } finally {
    await clusterDown(silentProgress, CLUSTER)
  }
}

/** Writes the files of a release that the page uses. All nodes have this machine's processor, whatever the names say. */
async function writeRelease(folder: string, npmPackage: string): Promise<void> {
  await mkdir(folder, { recursive: true })
  await copyFile(npmPackage, path.join(folder, releaseFiles.tool))
  await writeBundles(folder)
  for (const [role, named] of [
    ['server', 'amd64'],
    ['edge', 'arm64'],
  ] as const)
    await rename(
      path.join(folder, getK3sBundleName(role, ARCHITECTURE)),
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
