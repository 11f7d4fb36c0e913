// node examples/city/generate.ts: writes the untrained models and the map, and prints the digests for the manifests.
import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { buildGeneratedFiles } from './generated-files.ts'

for (const [path, bytes] of buildGeneratedFiles()) {
  writeFileSync(join(import.meta.dirname, path), bytes)
  process.stdout.write(`${path}: sha256:${createHash('sha256').update(bytes).digest('hex')}\n`)
}
