import { expect, it } from 'vitest'
import { findOldRelease } from './image-release.ts'

const KNOWN = 'a'.repeat(64)
const OTHER = '0'.repeat(64)

it.each([
  ['edge-agent:0.5.0', '0.5.0'],
  ['registry.example:5000/tributary/edge-agent:0.4.0', '0.4.0'],
  ['edge-agent:v0.5.0-arm64', '0.5.0'],
  [`edge-agent:0.5.0@sha256:${KNOWN}`, '0.5.0'],
  ['edge-agent:0.6.0', undefined],
  ['edge-agent:0.6.0_b1', undefined],
  ['edge-agent:2026.03.01', ''],
  [`edge-agent@sha256:${OTHER}`, ''],
  [`mirror.example/renamed@sha256:${KNOWN}`, undefined],
  ['edge-agent:latest', ''],
  ['10.0.0.1:5000/edge-agent', ''],
  ['edge-agent:0.1.42', ''],
  ['edge-agent:1.0.0', ''],
  [undefined, undefined],
])('reads the image %s as the old release %j', (image, release) => {
  expect(findOldRelease({ image }, [{ image: `edge-agent@sha256:${KNOWN}` }, undefined])).toBe(release)
})

it.each([
  [`sha256:${KNOWN}`, undefined],
  [`mirror.example/edge-agent@sha256:${KNOWN}`, undefined],
  [`docker-pullable://edge-agent@sha256:${KNOWN}`, undefined],
  [KNOWN, undefined],
  [`edge-agent@sha256:${OTHER}`, ''],
  [undefined, ''],
])("reads the reporter's tag with the ID %s as the old release %j", (imageId, release) => {
  const image = 'edge-agent:latest'
  const vouched = [{ image }, { image, imageId: `edge-agent@sha256:${KNOWN}` }]
  expect(findOldRelease({ image, imageId }, vouched)).toBe(release)
})
