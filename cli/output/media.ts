// Describes how a file becomes a model's input.
import type { ImageDescription, MediaDescription } from '#training/data/media.ts'

/** Returns undefined unless the model takes images or audio. */
export function formatMediaInput({ image, audio }: MediaDescription): string | undefined {
  if (image) return formatImage(image)
  if (!audio) return undefined
  const { samples, sampleRate } = audio
  const seconds = Number((samples / sampleRate).toPrecision(4))
  return `mono at ${sampleRate} Hz, cut or padded to ${seconds} s (${samples} samples); values -1 to 1`
}

function formatImage({ height, width, channels, resize, interpolation, bitDepth }: ImageDescription): string {
  const size = `${width} × ${height}`
  const fit =
    resize === undefined
      ? `stretched to ${size}`
      : `shorter side resized to ${resize}, center crop of ${size}`
  const colors = channels === 1 ? 'grayscale' : 'RGB'
  return `${colors}, ${fit}, ${interpolation.toLowerCase()}; values 0 to ${2 ** bitDepth - 1} before normalization`
}
