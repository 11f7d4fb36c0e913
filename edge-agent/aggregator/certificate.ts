// Creates the controller's self-signed TLS certificate once per state directory. Nodes can therefore keep trusting the
// same certificate across restarts and epochs.
import { chmod, mkdir } from 'node:fs/promises'
import { join } from 'node:path'

import * as z from 'zod'

import { readRecord, writeRecord } from '#util/files/records.ts'
import { CONTROLLER_SERVER_NAME } from '#federation/wire/protocol.ts'
import { type SelfSigned, createSelfSigned } from '#federation/wire/self-signed.ts'

const CertificateRecord = z.object({ certificate: z.string(), key: z.string() })

export const getCertificateDir = (stateDir: string): string => join(stateDir, 'certificate')

export async function loadOrCreateCertificate(stateDir: string, now: number): Promise<SelfSigned> {
  const dir = getCertificateDir(stateDir)
  await mkdir(dir, { recursive: true })
  // Restrict the directory before writing the key, so that no other user on the node can read it.
  await chmod(dir, 0o700)
  const path = join(dir, 'certificate.json')
  const existing = await readRecord(path, CertificateRecord)
  if (existing) return existing
  const created = await createSelfSigned(CONTROLLER_SERVER_NAME, now)
  await writeRecord(path, created)
  return created
}
