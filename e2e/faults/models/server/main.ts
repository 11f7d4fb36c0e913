/*
 * A minimal HTTPS file server for models. Runs in a pod, with no dependencies beyond Node.js.
 * Usage: node main.mts DIRECTORY PORT (DIRECTORY contains the files, key.pem and certificate.pem)
 */
import { createReadStream, readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { basename, join } from 'node:path'
import { pipeline } from 'node:stream'

const [folder = '.', port] = process.argv.slice(2)
const pem = (name: string): Buffer => readFileSync(join(folder, `${name}.pem`))

createServer({ key: pem('key'), cert: pem('certificate') }, ({ url = '' }, response) => {
  // A missing file or a disconnected client just closes the response.
  pipeline(createReadStream(join(folder, basename(url))), response, () => undefined)
}).listen(Number(port))
