// The edge controller's self-signed TLS certificate and key. They are created once per state directory, so the
// certificate that the nodes were given stays valid after a restart and in a later epoch on the same node.
import { chmod, mkdir } from 'node:fs/promises'
import { join } from 'node:path'

import { z } from 'zod'

import { readRecord, writeRecord } from '#federation/coordinator/store/files.ts'
import { CONTROLLER_SERVER_NAME } from '#federation/wire/names.ts'
import { type SelfSigned, createSelfSigned } from '#federation/wire/self-signed.ts'

const CertificateRecord = z.object({ certificate: z.string(), key: z.string() })

export async function ownCertificate(folder: string, now: number): Promise<SelfSigned> {
  const own = join(folder, 'certificate')
  await mkdir(own, { recursive: true })
  // Restrict the directory before writing the key, so that no other user on the node can read it.
  await chmod(own, 0o700)
  const path = join(own, 'certificate.json')
  const known = await readRecord(path, CertificateRecord)
  if (known) return known
  const made = await createSelfSigned(CONTROLLER_SERVER_NAME, now)
  await writeRecord(path, made)
  return made
}
