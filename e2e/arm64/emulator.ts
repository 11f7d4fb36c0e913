// Runs ARM64 programs on an x64 machine with QEMU's user mode. Nothing is registered with the kernel, so an ARM64
// program can start another only through a launcher script. Times and memory use under emulation mean nothing.
import { copyFile, cp, mkdir, writeFile } from 'node:fs/promises'
import { cpus } from 'node:os'
import path from 'node:path'
import { withLockWaiting } from '#build/common/lock.ts'
import { stateFolder } from '#build/common/paths.ts'
import { ensureNodeBinary, unpackBasePackages } from '#build/images/base-layer.ts'
import { unpackPackages } from '#build/images/debian.ts'
import { toImageArchitecture } from '#build/images/platform.ts'

/** The part numbers in /proc/cpuinfo. The Raspberry Pi 3 has a Cortex-A53, the Raspberry Pi 4 a Cortex-A72. */
const PART_NUMBERS = { 'cortex-a53': '0xd03', 'cortex-a72': '0xd08' } as const
export type Processor = keyof typeof PART_NUMBERS

export interface Emulator {
  /** Statically linked, so it also runs in a chroot. */
  readonly qemu: string
  /** Holds Debian's ARM64 C and C++ libraries, the same as in the images, and proc/cpuinfo. */
  readonly root: string
  /** The command line that precedes an ARM64 program and its arguments. */
  readonly command: readonly string[]
  /** A launcher for ARM64 Node.js, whose child processes are emulated too. */
  readonly node: string
}

/** Sets up an emulator in `dir`, which the caller deletes. Downloads are cached. */
export async function createEmulator(dir: string, processor: Processor = 'cortex-a72'): Promise<Emulator> {
  const downloads = await download()
  const root = path.join(dir, 'root')
  for (const libraries of ['lib', 'usr/lib'])
    await cp(path.join(downloads.libraries, libraries), path.join(root, libraries), {
      recursive: true,
      verbatimSymlinks: true,
    })
  // QEMU 7 shows the host's /proc/cpuinfo, which ONNX Runtime cannot parse. It prefers a file under the root.
  await mkdir(path.join(root, 'proc'))
  await writeFile(path.join(root, 'proc/cpuinfo'), describeProcessors(processor))
  const qemu = path.join(dir, 'qemu')
  await copyFile(downloads.qemu, qemu)
  const command = [qemu, '-cpu', processor, '-L', root]
  const node = path.join(dir, 'node')
  await writeNodeLauncher(node, command, downloads.node)
  return { qemu, root, command, node }
}

/** Writes a script that runs the ARM64 Node.js `binary`. It becomes `process.execPath`, which children start from. */
export async function writeNodeLauncher(
  script: string,
  command: Emulator['command'],
  binary: string,
): Promise<void> {
  const preload = `${script}.cjs`
  // Children inherit execArgv, and the script already supplies this option.
  const setup = `process.execPath = ${JSON.stringify(script)}\nprocess.execArgv.splice(0, 1)\n`
  await writeFile(preload, setup)
  const words = [...command, binary, `--require=${preload}`].map(
    (word) => `'${word.replaceAll("'", "'\\''")}'`,
  )
  await writeFile(script, `#!/bin/sh\nexec ${words.join(' ')} "$@"\n`, { mode: 0o755 })
}

async function download(): Promise<Record<'qemu' | 'libraries' | 'node', string>> {
  const lock = { file: path.join(stateFolder, 'arm64.lock'), what: 'fetching QEMU', limitMs: 20 * 60_000 }
  return await withLockWaiting(lock, async () => {
    const [qemu, libraries, node] = await Promise.all([
      unpackPackages(['qemu-user-static'], toImageArchitecture(process.arch)),
      unpackBasePackages('arm64'),
      ensureNodeBinary('arm64'),
    ])
    return { qemu: path.join(qemu.files, 'usr/bin/qemu-aarch64-static'), libraries: libraries.files, node }
  })
}

function describeProcessors(processor: Processor): string {
  const describe = (index: number): string =>
    Object.entries({
      processor: index,
      Features: 'fp asimd crc32 cpuid',
      'CPU implementer': '0x41',
      'CPU architecture': 8,
      'CPU variant': '0x0',
      'CPU part': PART_NUMBERS[processor],
      'CPU revision': 3,
    })
      .map(([name, value]) => `${name}\t: ${value}\n`)
      .join('')
  return cpus()
    .map((_, index) => `${describe(index)}\n`)
    .join('')
}
