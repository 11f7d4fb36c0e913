// Manages one cgroup per cluster, with a child cgroup per node. Supports cgroups v1 and v2. All of a node's processes
// run under the node's cgroup, so cleanup can find them.
import { access, mkdir, readFile, readdir, rmdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { killAll } from '../process-record.ts'
import { waitFor } from '../wait.ts'

/** Cgroup for the kubelet and container runtime, a sibling of the pod cgroups. */
export const systemGroup = 'system'

interface Hierarchy {
  readonly folder: string
  readonly version: 1 | 2
  readonly controllers: readonly string[]
}

export async function ensureNodeCgroup(cgroup: string): Promise<void> {
  for (const hierarchy of hierarchiesInUse(await readHierarchies())) {
    let folder = hierarchy.folder
    for (const part of [...cgroup.split('/').filter((name) => name !== ''), systemGroup]) {
      if (hierarchy.version === 2) await enableSubtreeControllers(folder)
      const parent = folder
      folder = path.join(folder, part)
      await mkdir(folder, { recursive: true })
      if (hierarchy.controllers.includes('cpuset')) await inheritCpuset(parent, folder)
    }
  }
}

/** Gives the cgroup `factor` times the default share of busy processors. */
export async function setProcessorWeight(cgroup: string, factor: number): Promise<void> {
  for (const { folder, version, controllers } of hierarchiesInUse(await readHierarchies())) {
    if (version === 2) await writeFile(path.join(folder, cgroup, 'cpu.weight'), String(100 * factor))
    else if (controllers.includes('cpu'))
      await writeFile(path.join(folder, cgroup, 'cpu.shares'), String(1024 * factor))
  }
}

/** To join the node's cgroup, a process writes its pid to these cgroup.procs files. */
export async function systemProcsFiles(cgroup: string): Promise<string[]> {
  const hierarchies = hierarchiesInUse(await readHierarchies()).filter(
    (one) => one.version === 2 || one.controllers.includes('pids'),
  )
  return hierarchies.map((one) => path.join(one.folder, cgroup, systemGroup, 'cgroup.procs'))
}

/** Limits the node's memory. The limit applies to processes added to the returned cgroup.procs file. */
export async function limitMemory(cgroup: string, bytes: number): Promise<string> {
  const hierarchy = hierarchiesInUse(await readHierarchies()).find(
    (one) => one.version === 2 || one.controllers.includes('memory'),
  )
  if (!hierarchy) throw new Error('no cgroup hierarchy has the memory controller')
  const folder = path.join(hierarchy.folder, cgroup, systemGroup)
  const file = hierarchy.version === 2 ? 'memory.max' : 'memory.limit_in_bytes'
  await writeFile(path.join(folder, file), String(bytes))
  return path.join(folder, 'cgroup.procs')
}

/** Lists the pids in the cgroup and its descendants. */
export async function listCgroupProcesses(cgroup: string): Promise<number[]> {
  const found = new Set<number>()
  for (const hierarchy of await readHierarchies()) {
    for (const folder of await listCgroupTree(path.join(hierarchy.folder, cgroup))) {
      const pids = await readFile(path.join(folder, 'cgroup.procs'), 'utf8').catch(() => '')
      for (const pid of pids.split('\n').filter((line) => line !== '')) found.add(Number(pid))
    }
  }
  return [...found]
}

export async function killProcessesIn(cgroup: string): Promise<void> {
  await killAll(`the processes in cgroup ${cgroup}`, () => listCgroupProcesses(cgroup))
}

export async function removeCgroup(cgroup: string): Promise<void> {
  for (const hierarchy of await readHierarchies()) {
    const folders = await listCgroupTree(path.join(hierarchy.folder, cgroup))
    for (const folder of folders.reverse()) {
      await waitFor({ what: `removal of cgroup ${folder}`, timeoutMs: 60_000, intervalMs: 50 }, async () => {
        await rmdir(folder)
        return true
      })
    }
  }
}

export async function findLeftoverCgroups(cgroup: string): Promise<string[]> {
  const folders = (await readHierarchies()).map((hierarchy) => path.join(hierarchy.folder, cgroup))
  const present = await Promise.all(folders.map(async (folder) => ((await exists(folder)) ? [folder] : [])))
  return present.flat()
}

async function readHierarchies(): Promise<Hierarchy[]> {
  return parseHierarchies(await readFile('/proc/self/mountinfo', 'utf8'))
}

export function parseHierarchies(mountinfo: string): Hierarchy[] {
  return mountinfo.split('\n').flatMap((line): Hierarchy[] => {
    const [before = '', after = ''] = line.split(' - ')
    const folder = before.split(' ')[4]
    const [type, , options = ''] = after.split(' ')
    if (folder === undefined || (type !== 'cgroup' && type !== 'cgroup2')) return []
    return [{ folder, version: type === 'cgroup' ? 1 : 2, controllers: options.split(',') }]
  })
}

/** On hosts with both cgroup versions, containers use v1. The runtime still leaves some v2 cgroups behind. */
export function hierarchiesInUse(all: readonly Hierarchy[]): readonly Hierarchy[] {
  const first = all.filter((hierarchy) => hierarchy.version === 1)
  return first.length > 0 ? first : all
}

/** Lists the cgroup and its descendants, parents before children. */
async function listCgroupTree(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => undefined)
  if (entries === undefined) return []
  const below = await Promise.all(
    entries
      .filter((entry) => entry.isDirectory())
      .map((entry) => listCgroupTree(path.join(folder, entry.name))),
  )
  return [folder, ...below.flat()]
}

/** No process can join a new cpuset until the cpuset has been given CPUs and memory nodes. */
async function inheritCpuset(parent: string, folder: string): Promise<void> {
  for (const file of ['cpuset.cpus', 'cpuset.mems']) {
    await writeFile(path.join(folder, file), await readFile(path.join(parent, file), 'utf8'))
  }
}

async function enableSubtreeControllers(folder: string): Promise<void> {
  const controllers = (await readFile(path.join(folder, 'cgroup.controllers'), 'utf8')).trim().split(' ')
  const wanted = controllers.filter((name) =>
    ['cpu', 'cpuset', 'io', 'memory', 'pids', 'hugetlb'].includes(name),
  )
  await writeFile(path.join(folder, 'cgroup.subtree_control'), wanted.map((name) => `+${name}`).join(' '))
}

async function exists(folder: string): Promise<boolean> {
  return access(folder).then(
    () => true,
    () => false,
  )
}
