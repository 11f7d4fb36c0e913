// Writes the OpenAPI description of the twins API into the docs.
import { writeFile } from 'node:fs/promises'
import { buildOpenApi } from '#hub/twins/openapi.ts'

const file = new URL('../../docs/reference/twins.openapi.json', import.meta.url)
await writeFile(file, `${JSON.stringify(buildOpenApi(), undefined, 2)}\n`)
