// Builds the images' distroless base: Node.js, C and C++ libraries, CA certificates, a non-root user and /tmp.
import { chmod, copyFile, mkdir, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { checkoutFolder, stateFolder } from '../common/paths.ts'
import { run, tryRun } from '../common/run.ts'
import { unpackPackages, type UnpackedPackages } from './debian.ts'
import { copyInto, copyTree } from './npm-modules.ts'
import { copyLibraries } from './shared-libraries.ts'
import { toNodeArchitecture, type Architecture } from './platform.ts'
import { listSharpLibraries } from './decoders.ts'

const modulesDir = path.join(checkoutFolder, 'node_modules')

/** Unpacks the Debian packages that provide the images' libraries and certificates. */
export async function unpackBasePackages(architecture: Architecture): Promise<UnpackedPackages> {
  return unpackPackages(
    ['libc6', 'libgcc-s1', 'libstdc++6', 'libatomic1', 'libvulkan1', 'ca-certificates'],
    architecture,
  )
}

export async function makeBase(root: string, architecture: Architecture): Promise<void> {
  const { files: unpacked } = await unpackBasePackages(architecture)
  const node = path.join(root, 'usr/local/bin/node')
  await mkdir(path.dirname(node), { recursive: true })
  await stripInto(await ensureNodeBinary(architecture), node)
  await chmod(node, 0o755)
  const runtime = path.join(modulesDir, 'onnxruntime-node', onnxruntimeDir(architecture))
  const native = (await readdir(runtime)).filter((file) => /\.(node|so)/.test(file))
  const shipped = [
    ...native.map((file) => path.join(runtime, file)),
    ...(await listSharpLibraries(architecture)),
  ]
  await copyLibraries(
    {
      programs: [node, ...shipped],
      // ONNX Runtime dlopens the Vulkan loader to find a GPU. Container runtimes inject drivers, but not the loader.
      opened: ['libvulkan.so.1'],
      provided: shipped.map((file) => path.basename(file)),
      packages: unpacked,
    },
    root,
  )
  await writeAccounts(root)
  await writeCaBundle(unpacked, root)
  await mkdir(path.join(root, 'tmp'))
  await chmod(path.join(root, 'tmp'), 0o1777)
}

/** Copies onnxruntime-node, omitting the native libraries of other platforms. */
export async function copyOnnxRuntime(modules: string, architecture: Architecture): Promise<void> {
  for (const name of ['onnxruntime-node', 'onnxruntime-common']) {
    const from = path.join(modulesDir, name)
    const parts =
      name === 'onnxruntime-node' ? ['dist', onnxruntimeDir(architecture)] : ['dist/cjs', 'dist/esm']
    await copyInto(path.join(from, 'package.json'), path.join(modules, name, 'package.json'))
    for (const part of parts) await copyTree(path.join(from, part), path.join(modules, name, part))
  }
}

function onnxruntimeDir(architecture: Architecture): string {
  return `bin/napi-v6/linux/${toNodeArchitecture(architecture)}`
}

/** Returns the checkout's Node.js binary, or downloads the same release for another architecture. */
export async function ensureNodeBinary(architecture: Architecture): Promise<string> {
  const localBinary = path.join(modulesDir, 'node', 'bin', 'node')
  const arch = toNodeArchitecture(architecture)
  if (process.platform === 'linux' && process.arch === arch) return localBinary
  const description = await readFile(path.join(modulesDir, 'node', 'package.json'), 'utf8')
  const { version } = JSON.parse(description) as { version: string }
  const dir = path.join(stateFolder, 'node', `${version}-linux-${arch}`)
  const binary = path.join(dir, 'package', 'bin', 'node')
  if ((await readFile(path.join(dir, 'complete'), 'utf8').catch(() => undefined)) !== undefined) return binary
  await rm(dir, { recursive: true, force: true })
  await mkdir(dir, { recursive: true })
  const timeoutMs = 10 * 60_000
  const packed = await run('npm', ['pack', '--silent', `node-linux-${arch}@${version}`], {
    cwd: dir,
    timeoutMs,
  })
  await run('tar', ['--extract', '--gzip', `--file=${packed.trim()}`], { cwd: dir })
  await writeFile(path.join(dir, 'complete'), '')
  return binary
}

/** Stripping cuts the size by a seventh. The file is copied as is if `strip` cannot handle the architecture. */
async function stripInto(from: string, to: string): Promise<void> {
  const stripped = await tryRun('strip', ['-o', to, from])
  if (stripped === undefined) await copyFile(from, to)
}

async function writeAccounts(root: string): Promise<void> {
  const etc = path.join(root, 'etc')
  await mkdir(etc, { recursive: true })
  await writeFile(
    path.join(etc, 'passwd'),
    'root:x:0:0:root:/:/sbin/nologin\nnonroot:x:65532:65532:nonroot:/tmp:/sbin/nologin\n',
  )
  await writeFile(path.join(etc, 'group'), 'root:x:0:\nnonroot:x:65532:\n')
  await writeFile(path.join(etc, 'nsswitch.conf'), 'hosts: files dns\n')
}

async function writeCaBundle(unpacked: string, root: string): Promise<void> {
  const dir = path.join(unpacked, 'usr/share/ca-certificates/mozilla')
  const certificates = await Promise.all(
    (await readdir(dir)).sort().map((file) => readFile(path.join(dir, file), 'utf8')),
  )
  await mkdir(path.join(root, 'etc/ssl/certs'), { recursive: true })
  await writeFile(path.join(root, 'etc/ssl/certs/ca-certificates.crt'), certificates.join(''))
}
