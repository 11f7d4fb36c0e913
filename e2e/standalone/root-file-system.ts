// Makes a root file system that has only glibc and BusyBox, like the smallest Buildroot image.
import { globSync } from 'node:fs'
import { mkdir, symlink, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { unpackBasePackages } from '#build/images/base-layer.ts'
import { unpackPackages } from '#build/images/debian.ts'
import { copyInto } from '#build/images/npm-modules.ts'
import { toImageArchitecture } from '#build/images/platform.ts'

const GLIBC = '{lib,lib/*}/{ld-linux*,libc,libm,libdl,librt,libpthread,libresolv}.so.[0-9]'
/** The mounts exist only in the process's own namespace. */
const ENTER = `set -e; root=$1; shift
mount --rbind /proc "$root/proc"
mount --bind /dev/null "$root/dev/null"
exec chroot "$root" "$@"`

/** Fills `root`, and returns the command line that runs a program in it. */
export async function createRootFileSystem(root: string): Promise<string[]> {
  const architecture = toImageArchitecture(process.arch)
  const { files: cwd } = await unpackBasePackages(architecture)
  for (const dir of ['lib64', 'proc', 'dev', 'etc', 'opt'])
    await mkdir(path.join(root, dir), { recursive: true })
  for (const file of globSync(GLIBC, { cwd })) {
    const name = path.basename(file)
    await copyInto(path.join(cwd, file), path.join(root, 'lib', name))
    if (name.startsWith('ld-linux-x86-64')) await symlink(`../lib/${name}`, path.join(root, 'lib64', name))
  }
  const { files } = await unpackPackages(['busybox-static'], architecture)
  await copyInto(path.join(files, 'bin/busybox'), path.join(root, 'bin/busybox'))
  for (const applet of ['sh', 'readlink']) await symlink('busybox', path.join(root, 'bin', applet))
  await writeFile(path.join(root, 'dev/null'), '')
  return [...runInMountNamespace(ENTER), root]
}

/** Returns a command line that runs the shell script, with further words as its arguments. Needs no root. */
export function runInMountNamespace(script: string): string[] {
  const unshare = ['unshare', '--map-root-user', '--mount']
  return ['/usr/bin/env', 'PATH=/usr/sbin:/usr/bin:/sbin:/bin', ...unshare, 'sh', '-c', script, 'sh']
}
