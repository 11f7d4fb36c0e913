// A node's identity key for secure aggregation. It lives in the campaign's directory, so it survives the replacement of
// a pod. The init container creates it and reports the public half; the private half never leaves the node.
import { constants, open, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { formatKeyReport } from '#federation/privacy/masking/certificate.ts'
import { generateSecret, getPublicKey } from '#federation/privacy/masking/keys.ts'
import { fsyncPath } from '#util/files/durable.ts'

import { UnpreparedDirError } from './deleted-dir.ts'

const FILE = 'identity.key'
const CONTENT = /^tributary-identity-secret-v1:([\w-]{43})\n$/

/** Returns the public key. Runs as root in a directory that `owner` can write, so it follows no links. */
export async function ensureIdentityKey(folder: string, owner?: number): Promise<string> {
  return getPublicKey('Ed25519', (await tryReadSecret(folder)) ?? (await createSecret(folder, owner)))
}

/** The kubelet copies the termination log into the pod's status, where the operator reads it. */
export async function reportIdentityKey(
  folder: string,
  owner: number,
  terminationLog: string,
): Promise<void> {
  await writeFile(terminationLog, formatKeyReport(await ensureIdentityKey(folder, owner)), { flag: 'r+' })
}

export async function readIdentitySecret(folder: string): Promise<string> {
  const secret = await tryReadSecret(folder)
  if (secret !== undefined) return secret
  // A key made now would have no certificate, because only an init container can report one.
  throw new UnpreparedDirError(
    "the identity key in the campaign's directory is missing or damaged; the pod must be replaced",
  )
}

async function tryReadSecret(folder: string): Promise<string | undefined> {
  try {
    await using file = await open(join(folder, FILE), constants.O_NOFOLLOW | constants.O_NONBLOCK)
    const { buffer, bytesRead } = await file.read(Buffer.alloc(128), 0, 128, 0)
    return CONTENT.exec(buffer.toString('latin1', 0, bytesRead))?.[1]
  } catch {
    return undefined
  }
}

async function createSecret(folder: string, owner: number | undefined): Promise<string> {
  const secret = generateSecret()
  const temporary = join(folder, `.${FILE}.writing`)
  await rm(temporary, { force: true })
  await using file = await open(temporary, 'wx', 0o600)
  await file.writeFile(`tributary-identity-secret-v1:${secret}\n`)
  if (owner !== undefined && owner !== process.getuid?.()) await file.chown(owner, owner)
  await file.sync()
  await rename(temporary, join(folder, FILE))
  await fsyncPath(folder)
  return secret
}
