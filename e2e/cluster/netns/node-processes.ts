// Manages a node's processes: a keeper that holds the mount namespace open, containerd, the kubelet and, on cloud
// nodes, kube-proxy. All run in the node's network namespace, mount namespace and cgroup.
import { mkdir, readFile, readlink, rm, stat, symlink } from 'node:fs/promises'
import path from 'node:path'
import { stateFolder } from '#build/common/paths.ts'
import { isRunning, readProcessRecord, startProcess, stopProcess } from '../process-record.ts'
import { run, tryRun } from '#build/common/run.ts'
import { toolPath } from '#build/tools/tools.ts'
import { waitFor } from '../wait.ts'
import { ensureNodeCgroup, killProcessesIn, setProcessorWeight, systemProcsFiles } from './cgroups.ts'
import { nodeLocalFolders, type NetnsLayout, type NodeLayout } from './layout.ts'
import { containerdSocket } from './node-config.ts'

type Role = 'keeper' | 'containerd' | 'kubelet' | 'kube-proxy'

// Runs as `sh -c <script> keeper <state dir> <private root> <dirs…>` in a new mount namespace, so only the node's
// processes see its mounts. These mounts may hide the checkout. The script therefore opens the source directories first
// and mounts from the file descriptors. It then remounts the state directory at its original path.
const keeperScript = `
set -e
exec 8<"$2" 9<"$1"
state="$1"; shift 2
mount --make-rshared /
for folder; do mount --no-canonicalize --bind "/proc/self/fd/8$folder" "$folder"; done
if [ ! -e "$state/bin" ]; then mkdir -p "$state"; mount --no-canonicalize --rbind /proc/self/fd/9 "$state"; fi
exec 8<&- 9<&-
exec sleep infinity
`

// Runs as `sh -c <script> <count> <procs files…> <command…>`: joins the cgroups, then execs the command.
const joinGroups = `
n="$0"
while [ "$n" -gt 0 ]; do echo $$ > "$1"; shift; n=$((n - 1)); done
exec "$@"
`

/** By default, all pods together get the share of one program, and fail their probes while another cluster starts. */
const CLUSTER_WEIGHT = 3

/** Go's idle threads spin, and all nodes share this machine's processors. Containers do not inherit the variable. */
const ONE_THREAD = ['env', 'GOMAXPROCS=1']

export async function ensureKeeper(layout: NetnsLayout, node: NodeLayout): Promise<void> {
  const name = recordName(node, 'keeper')
  if ((await isRunning(layout.recordsFolder, name)) && (await isInNetns(layout, node))) return
  // The keeper holds the mount namespace open. Processes in a previous keeper's namespace cannot be reused.
  await killProcessesIn(node.cgroup)
  await ensureNodeCgroup(node.cgroup)
  await setProcessorWeight(layout.cgroup, CLUSTER_WEIGHT)
  await makePrivateRoot(node)
  await startProcess({
    name,
    recordsFolder: layout.recordsFolder,
    logFile: logFile(layout, node, 'keeper'),
    command: [
      ...(await wrapInCgroups(node, ['nsenter', `--net=${node.netnsPath}`, '--'])),
      ...['unshare', '--mount', '--propagation', 'private', 'sh', '-c', keeperScript, 'keeper'],
      ...[stateFolder, node.privateRoot, ...nodeLocalFolders],
    ],
  })
  // The namespace is ready once the keeper has exec'd `sleep`.
  await waitFor({ what: `mounts of node ${node.node.name}`, timeoutMs: 60_000, intervalMs: 20 }, async () => {
    const record = await readProcessRecord(layout.recordsFolder, name)
    const command = await readFile(`/proc/${String(record?.pid)}/comm`, 'utf8')
    return command.trim() === 'sleep' ? true : undefined
  })
}

export async function ensureContainerd(layout: NetnsLayout, node: NodeLayout): Promise<void> {
  const command = [
    'containerd',
    '--config',
    path.join(node.configFolder, 'containerd.toml'),
    '--log-level',
    'warn',
  ]
  await ensureInNode(layout, node, 'containerd', command)
  await waitFor({ what: `container runtime of ${node.node.name}`, timeoutMs: 60_000 }, () =>
    tryRunInNode(layout, node, ['ctr', '--address', containerdSocket, '--connect-timeout', '2s', 'version']),
  )
}

export async function ensureKubelet(layout: NetnsLayout, node: NodeLayout): Promise<void> {
  await ensureInNode(layout, node, 'kubelet', [
    toolPath('kubelet'),
    `--config=${path.join(node.configFolder, 'kubelet.yaml')}`,
    `--kubeconfig=${path.join(node.configFolder, 'kubelet.kubeconfig')}`,
    `--hostname-override=${node.node.name}`,
    `--node-ip=${node.address}`,
    '--v=1',
  ])
}

export async function ensureKubeProxy(layout: NetnsLayout, node: NodeLayout): Promise<void> {
  const config = path.join(node.configFolder, 'kube-proxy.yaml')
  await ensureInNode(layout, node, 'kube-proxy', [toolPath('kube-proxy'), `--config=${config}`])
}

export async function stopKubelet(layout: NetnsLayout, node: NodeLayout): Promise<void> {
  await stopProcess(layout.recordsFolder, recordName(node, 'kubelet'))
}

export async function findStoppedProcesses(layout: NetnsLayout, node: NodeLayout): Promise<string[]> {
  const wanted: Role[] = [
    'keeper',
    'containerd',
    'kubelet',
    ...(node.node.role === 'cloud' ? ['kube-proxy' as const] : []),
  ]
  const names = wanted.map((role) => recordName(node, role))
  const running = await Promise.all(names.map((name) => isRunning(layout.recordsFolder, name)))
  return names.filter((_, index) => running[index] !== true)
}

export async function runInNode(
  layout: NetnsLayout,
  node: NodeLayout,
  command: readonly string[],
  timeoutMs?: number,
): Promise<string> {
  const entered = await getNsenterArgs(layout, node)
  return run('nsenter', [...entered, ...command], timeoutMs === undefined ? {} : { timeoutMs })
}

async function tryRunInNode(
  layout: NetnsLayout,
  node: NodeLayout,
  command: string[],
): Promise<string | undefined> {
  return tryRun('nsenter', [...(await getNsenterArgs(layout, node)), ...command], { timeoutMs: 60_000 })
}

async function ensureInNode(
  layout: NetnsLayout,
  node: NodeLayout,
  role: Role,
  command: string[],
): Promise<void> {
  const name = recordName(node, role)
  if (await isRunning(layout.recordsFolder, name)) return
  const entered = await getNsenterArgs(layout, node)
  await startProcess({
    name,
    recordsFolder: layout.recordsFolder,
    logFile: logFile(layout, node, role),
    command: await wrapInCgroups(node, [...ONE_THREAD, 'nsenter', ...entered, ...command]),
  })
}

async function getNsenterArgs(layout: NetnsLayout, node: NodeLayout): Promise<string[]> {
  const keeper = await readProcessRecord(layout.recordsFolder, recordName(node, 'keeper'))
  if (keeper === undefined) throw new Error(`node ${node.node.name} is not running`)
  return [`--target=${String(keeper.pid)}`, '--mount', '--net', '--']
}

async function wrapInCgroups(node: NodeLayout, command: readonly string[]): Promise<string[]> {
  const files = await systemProcsFiles(node.cgroup)
  return ['sh', '-c', joinGroups, String(files.length), ...files, ...command]
}

async function isInNetns(layout: NetnsLayout, node: NodeLayout): Promise<boolean> {
  const record = await readProcessRecord(layout.recordsFolder, recordName(node, 'keeper'))
  const actual = await readlink(`/proc/${String(record?.pid)}/ns/net`).catch(() => '')
  const wanted = await stat(node.netnsPath).catch(() => undefined)
  return wanted !== undefined && actual === `net:[${String(wanted.ino)}]`
}

async function makePrivateRoot(node: NodeLayout): Promise<void> {
  // Clear /run, as a reboot would.
  await rm(path.join(node.privateRoot, 'run'), { recursive: true, force: true })
  for (const folder of [...nodeLocalFolders, '/var/lib', '/var/log', '/var/tmp', '/run/lock']) {
    await mkdir(path.join(node.privateRoot, folder), { recursive: true })
  }
  await symlink('/run', path.join(node.privateRoot, 'var/run')).catch(ignoreExisting)
  await symlink('/run/lock', path.join(node.privateRoot, 'var/lock')).catch(ignoreExisting)
}

function ignoreExisting(error: unknown): void {
  if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
}

function recordName(node: NodeLayout, role: Role): string {
  return `${node.node.name}.${role}`
}

function logFile(layout: NetnsLayout, node: NodeLayout, role: Role): string {
  return path.join(layout.logsFolder, `${recordName(node, role)}.log`)
}
