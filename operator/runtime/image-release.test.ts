import { expect, it } from 'vitest'
import { findOldRelease } from './image-release.ts'

const DIGEST = `sha256:${'0'.repeat(64)}`

it.each([
  ['edge-agent:0.5.0', '0.5.0'],
  ['registry.example:5000/tributary/edge-agent:0.4.0', '0.4.0'],
  ['edge-agent:v0.5.0-arm64', '0.5.0'],
  [`edge-agent:0.5.0@${DIGEST}`, '0.5.0'],
  ['edge-agent:0.6.0', undefined],
  ['edge-agent:0.6.0_b1', undefined],
  ['edge-agent:2026.03.01', ''],
  [`edge-agent@${DIGEST}`, ''],
  ['edge-agent:latest', ''],
  ['10.0.0.1:5000/edge-agent', ''],
  ['vouched:0.1.42', undefined],
  ['mirror.example/vouched:0.1.42', undefined],
  ['edge-agent:0.1.42', ''],
  ['edge-agent:1.0.0', ''],
  [undefined, undefined],
])('reads the image %s as the old release %j', (image, release) => {
  expect(findOldRelease(image, ['vouched:0.1.42', undefined])).toBe(release)
})
