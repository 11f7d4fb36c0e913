// `make generate-version` copies the version in package.json to the files that cannot import it.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { checkoutFolder } from '#build/common/paths.ts'

import packageDescription from '../../package.json' with { type: 'json' }

/** Each pattern matches the versions in its file. */
const VERSIONS = {
  'package-lock.json': /(?<="name": "tributary",\s+"version": ")[^"]+/g,
  'charts/tributary-site/Chart.yaml': /(?<=^(?:version|appVersion): ).+/gm,
  'python/pyproject.toml': /(?<=^version = ")[^"]+/gm,
}

for (const [file, pattern] of Object.entries(VERSIONS)) {
  const path = join(checkoutFolder, file)
  const text = readFileSync(path, 'utf8')
  if (!text.match(pattern)) throw new Error(`${file} has no version that matches ${String(pattern)}`)
  writeFileSync(path, text.replaceAll(pattern, packageDescription.version))
}
