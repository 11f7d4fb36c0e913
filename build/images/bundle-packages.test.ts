import { build } from 'esbuild'
import { expect, it } from 'vitest'
import { checkoutFolder } from '../common/paths.ts'
import { dropUnusedGrpc } from './bundle-packages.ts'

it.each([
  { use: 'export function unused() {}', hasGrpc: false },
  { use: 'export const metadata = new Metadata()', hasGrpc: true },
])('keeps gRPC only if it is used, whichever file imports it first: $hasGrpc', async ({ use, hasGrpc }) => {
  const { outputFiles } = await build({
    stdin: { contents: `import { Metadata } from '@grpc/grpc-js'\n${use}`, resolveDir: checkoutFolder },
    plugins: [dropUnusedGrpc],
    bundle: true,
    platform: 'node',
    format: 'esm',
    write: false,
  })
  expect(outputFiles[0]?.text.includes('@grpc/grpc-js')).toBe(hasGrpc)
})
