// Finds promtool. It comes from Debian, because conda-forge's package lacks it.
import path from 'node:path'
import { ensureUnpackedPackage } from '#build/common/unpack-package.ts'

export async function ensurePromtool(): Promise<string> {
  return path.join(await ensureUnpackedPackage('prometheus'), 'usr/bin/promtool')
}
