import { Readable } from 'node:stream'
import { expect, it } from 'vitest'
import { computeDigest } from '#lib/digest.ts'
import { openExportedModel } from './exported-model.ts'
import type { Fetch } from './http/client.ts'

const { signal } = new AbortController()

it.each([
  { reportsDigests: true, methods: ['GET', 'HEAD', 'HEAD', 'GET'] },
  { reportsDigests: false, methods: ['GET', 'HEAD', 'GET', 'HEAD', 'GET'] },
])('pulls an unchanged pointer only if it must (digests: $reportsDigests)', async (registry) => {
  const methods: string[] = []
  let pointer = ''
  const fetch: Fetch = async (url, { method }) => {
    methods.push(method)
    const manifest = Buffer.from(JSON.stringify({ layers: [{ data: btoa(pointer) }] }))
    const headers = registry.reportsDigests ? { 'docker-content-digest': computeDigest(manifest) } : {}
    return Promise.resolve({ url, status: 200, headers, body: Readable.from([manifest]) })
  }
  const environment = { DOCKER_CONFIG: import.meta.dirname }
  const exported = openExportedModel('oci://registry.example/city/digits', {
    fetch,
    environment,
    now: () => 0,
  })
  for (pointer of ['first', 'first', 'second'])
    expect(String(await exported.readPointer(signal))).toBe(pointer)
  expect(methods).toEqual(registry.methods)
})
