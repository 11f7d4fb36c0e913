// The bytes of an unfinished download, in PATH.partial, and which file they belong to, in PATH.partial.json.
import { open, rename, rm, writeFile } from 'node:fs/promises'
import * as z from 'zod'
import { getFileSize, tryReadRecord } from '#util/files/records.ts'

const FileIdentity = z.object({
  formatVersion: z.literal(1),
  /** The digest that the caller expected. */
  digest: z.string().optional(),
  /** A strong ETag. */
  etag: z.string().optional(),
})
type FileIdentity = Omit<z.infer<typeof FileIdentity>, 'formatVersion'>

export class PartialFile {
  readonly path: string
  size = 0
  identity: FileIdentity = {}

  private constructor(target: string) {
    this.path = `${target}.partial`
  }

  /** Takes over the bytes of an earlier download only if that expected the same digest, or none either. */
  static async open(target: string, digest: string | undefined): Promise<PartialFile> {
    const file = new PartialFile(target)
    const stored = await tryReadRecord(`${file.path}.json`, FileIdentity)
    if (stored && stored.digest === digest) {
      file.identity = stored
      file.size = (await getFileSize(file.path)) ?? 0
    }
    return file
  }

  /** Without a digest or an ETag, nothing would show that the rest belongs to the same file. */
  get resumeOffset(): number {
    return (this.identity.digest ?? this.identity.etag) === undefined ? 0 : this.size
  }

  /** Removes the old bytes first, so that a crash cannot leave them under the new identity. */
  async restart(identity: FileIdentity): Promise<void> {
    await this.discard()
    await writeFile(this.path, '', { mode: 0o644 })
    await writeFile(`${this.path}.json`, JSON.stringify({ formatVersion: 1, ...identity }))
    this.identity = identity
  }

  async append(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await using file = await open(this.path, 'a')
    for await (const chunk of chunks) {
      await file.appendFile(chunk)
      this.size += chunk.byteLength
    }
    await file.sync()
  }

  async moveTo(target: string): Promise<void> {
    await rename(this.path, target)
    await this.discard()
  }

  async discard(): Promise<void> {
    await rm(`${this.path}.json`, { force: true })
    await rm(this.path, { force: true })
    this.size = 0
    this.identity = {}
  }
}
