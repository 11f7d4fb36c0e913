// Writes reproducible tar archives. Their bytes do not depend on the user, the umask, the time or the directory's path.
import { createWriteStream } from 'node:fs'
import { lstat, readFile, readdir, readlink } from 'node:fs/promises'
import path from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { type Pack, pack } from 'tar-stream'

const STICKY = 0o1000
const OWNER_MAY_EXECUTE = 0o100

export async function writeTar(file: string, dir: string): Promise<void> {
  await pipeline(streamTar(dir), createWriteStream(file))
}

export async function writeTarGz(file: string, dir: string, top = ''): Promise<void> {
  await pipeline(streamTar(dir, top), createGzip({ chunkSize: 1 << 20 }), createWriteStream(file))
}

/** `top` is the name of `dir` in the archive. By default, the archive has only the directory's contents. */
export function streamTar(dir: string, top = ''): AsyncIterable<Uint8Array> {
  const archive = pack()
  addTree(archive, dir, top).then(
    () => archive.finalize(),
    (error: unknown) => archive.destroy(error as Error),
  )
  return archive as AsyncIterable<Uint8Array>
}

async function addTree(archive: Pack, file: string, name: string): Promise<void> {
  const add = async (header: Parameters<Pack['entry']>[0], content: Uint8Array = new Uint8Array()) =>
    new Promise<void>((resolve, reject) => {
      archive.entry({ ...header, mtime: new Date(0) }, content, (error) =>
        error ? reject(error) : resolve(),
      )
    })
  const status = await lstat(file)
  if (status.isSymbolicLink()) {
    await add({ name, type: 'symlink', mode: 0o777, linkname: await readlink(file) })
  } else if (status.isDirectory()) {
    // A sticky directory is a /tmp, which every user may write to.
    const mode = status.mode & STICKY ? 0o1777 : 0o755
    if (name !== '') await add({ name: `${name}/`, type: 'directory', mode })
    for (const child of (await readdir(file)).sort())
      await addTree(archive, path.join(file, child), path.join(name, child))
  } else {
    await add({ name, mode: status.mode & OWNER_MAY_EXECUTE ? 0o755 : 0o644 }, await readFile(file))
  }
}
