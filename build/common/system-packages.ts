// Installs missing system packages with apt-get. If that is not possible, the error lists the packages.
import { access } from 'node:fs/promises'
import path from 'node:path'
import { withLockWaiting } from './lock.ts'
import { stateFolder } from './paths.ts'
import { type Progress, step } from './progress.ts'
import { run, tryRun } from './run.ts'

const INSTALL_TIMEOUT_MS = 15 * 60_000

interface Requirement {
  /** A file whose presence shows that the package is installed. */
  readonly file: string
  readonly package: string
}

export const clusterPackages: readonly Requirement[] = [
  { file: '/usr/bin/containerd', package: 'containerd' },
  { file: '/usr/sbin/runc', package: 'runc' },
  { file: '/usr/lib/cni/ptp', package: 'containernetworking-plugins' },
  { file: '/usr/sbin/iptables', package: 'iptables' },
  { file: '/sbin/ip', package: 'iproute2' },
  { file: '/usr/bin/nsenter', package: 'util-linux' },
  { file: '/usr/bin/curl', package: 'curl' },
  { file: '/usr/bin/ps', package: 'procps' },
]

export async function ensurePackages(
  requirements: readonly Requirement[],
  progress: Progress,
): Promise<void> {
  const missing = await findMissingPackages(requirements)
  if (missing.length === 0) return
  const list = missing.join(' ')
  if ((await tryRun('apt-get', ['--version'])) === undefined) {
    throw new Error(
      `missing packages: ${list}; install them with this system's package manager (names are Debian's)`,
    )
  }
  if (process.getuid?.() !== 0)
    throw new Error(`missing packages: ${list}; run \`apt-get install ${list}\` as root`)
  const what = `installing ${list}`

  // Parallel suites may install packages at the same time, and apt fails instead of waiting for its lock.
  const lock = { file: path.join(stateFolder, 'packages.lock'), what, limitMs: INSTALL_TIMEOUT_MS }
  await step(progress, what, () => withLockWaiting(lock, () => install(missing)))
}

async function install(packages: readonly string[]): Promise<void> {
  const timeoutMs = INSTALL_TIMEOUT_MS
  await run('apt-get', ['update', '-qq'], { timeoutMs })
  await run('apt-get', ['install', '--yes', '--no-install-recommends', '-qq', ...packages], {
    timeoutMs,
    environment: { DEBIAN_FRONTEND: 'noninteractive' },
  })
}

export async function findMissingPackages(requirements: readonly Requirement[]): Promise<string[]> {
  const checks = await Promise.all(
    requirements.map(async (requirement) =>
      access(requirement.file).then(
        () => [],
        () => [requirement.package],
      ),
    ),
  )
  return [...new Set(checks.flat())]
}
