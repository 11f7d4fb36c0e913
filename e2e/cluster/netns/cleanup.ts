// Tears down a netns cluster. Finds resources by process record or by name, so it also cleans up after a crashed `up`.
// Touches only the cluster's own processes and links.
import { access, readFile, readdir, readlink, rm } from 'node:fs/promises'
import path from 'node:path'
import { killAll, listRecordNames, stopProcess } from '../process-record.ts'
import { binFolder } from '#build/common/paths.ts'
import type { Progress } from '#build/common/progress.ts'
import { findLeftoverCgroups, killProcessesIn, listCgroupProcesses, removeCgroup } from './cgroups.ts'
import { stopControlPlane } from './control-plane.ts'
import type { NetnsLayout } from './layout.ts'
import { listNetworkResources, removeNetwork } from './network.ts'

export async function tearDownCluster(layout: NetnsLayout, progress: Progress): Promise<void> {
  const step = progress.begin(`taking down cluster "${layout.clusterName}"`)
  try {
    step.update('pods and nodes')
    // Killing the cgroup stops all node processes; their mount namespaces disappear with them.
    await killProcessesIn(layout.cgroup)
    step.update('control plane')
    await stopControlPlane(layout)
    for (const name of await listRecordNames(layout.recordsFolder))
      await stopProcess(layout.recordsFolder, name)
    await killOrphans(layout)
    step.update('network and cgroups')
    await removeNetwork(layout)
    await removeCgroup(layout.cgroup)
    step.update('files')
    await rm(layout.folder, { recursive: true, force: true })
    step.end('down')
  } catch (error) {
    step.fail()
    throw error
  }
}

/**
 * Kills what a killed `up` left running outside the cgroups and without a record, and waits until it has exited.
 * A user's process that only reads one of the cluster's files is spared.
 */
async function killOrphans(layout: NetnsLayout): Promise<void> {
  // A daemon that is still writing its record has the record as an argument.
  const isToolOrRecord = (argument: string): boolean =>
    [binFolder, layout.recordsFolder].includes(path.dirname(argument))
  await killAll(`the leftover commands of cluster "${layout.clusterName}"`, async () => {
    const onHost = await findOtherProcesses(async (pid) => {
      const command = await readCommand(pid)
      return namesFolder(command, layout.folder) && command.some(isToolOrRecord)
    })
    return [...onHost, ...(await findProcessesByMount(layout.folder))]
  })
}

export interface ClusterResources {
  /** The command lines, so that a leftover process can be identified after it has exited. */
  readonly processes: readonly string[]
  readonly links: readonly string[]
  readonly namespaces: readonly string[]
  readonly controlGroups: readonly string[]
  readonly mounts: readonly string[]
  readonly files: readonly string[]
}

/** Lists the cluster's resources on the host. Every list is empty after `down`. */
export async function listClusterResources(layout: NetnsLayout): Promise<ClusterResources> {
  const network = await listNetworkResources(layout)
  const pids = new Set([
    ...(await listCgroupProcesses(layout.cgroup)),
    ...(await findOtherProcesses(async (pid) => namesFolder(await readCommand(pid), layout.folder))),
    ...(await findProcessesByMount(layout.folder)),
  ])
  const commands = await Promise.all([...pids].map((pid) => readCommand(String(pid))))
  return {
    processes: commands.map((command) => command.join(' ')),
    links: network.links,
    namespaces: network.namespaces,
    controlGroups: await findLeftoverCgroups(layout.cgroup),
    mounts: await findMounts([layout.folder, layout.netnsPrefix]),
    files: (await exists(layout.folder)) ? [layout.folder] : [],
  }
}

async function readCommand(pid: string): Promise<string[]> {
  const commandLine = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
  return commandLine.split('\0').filter((argument) => argument !== '')
}

function namesFolder(command: readonly string[], folder: string): boolean {
  return command.some((argument) => argument.includes(`${folder}/`))
}

/** Finds the nodes' processes. Each runs in a separate mount namespace that mounts part of `folder`. */
async function findProcessesByMount(folder: string): Promise<number[]> {
  const ours = await readlink('/proc/self/ns/mnt')
  return findOtherProcesses(async (pid) => {
    const theirs = await readlink(`/proc/${pid}/ns/mnt`).catch(() => ours)
    if (theirs === ours) return false
    return (await readFile(`/proc/${pid}/mountinfo`, 'utf8').catch(() => '')).includes(`${folder}/`)
  })
}

async function findOtherProcesses(matches: (pid: string) => Promise<boolean>): Promise<number[]> {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
  const found = await Promise.all(pids.map(async (pid) => ((await matches(pid)) ? [Number(pid)] : [])))
  return found.flat()
}

async function findMounts(parts: readonly string[]): Promise<string[]> {
  const mounts = (await readFile('/proc/self/mountinfo', 'utf8')).split('\n')
  return mounts.filter((mount) => parts.some((part) => mount.includes(part)))
}

async function exists(file: string): Promise<boolean> {
  return access(file).then(
    () => true,
    () => false,
  )
}
