/* Compares an EdgeModel's image normalization with the range that the quantized input was calibrated for. */
import { parseDescription } from '../../data/data-description.ts'
import { formatEntry } from '../../data/input-target.ts'
import { listInputs } from '../../data/inputs.ts'
import { readNormalization } from '../../data/media-input.ts'
import type { Model } from '../../onnx/read.ts'
import { readGrid, toRange } from '../file/encoding.ts'
import { listPorts } from '../file/model.ts'
import type { QuantizedSource } from './source.ts'

/** Calibration images need not span black to white. The usual ranges, such as 0 to 1 and -1 to 1, overlap by half at most. */
const MIN_OVERLAP = 0.6

/** The nodes would train and evaluate on other values than the firmware passes, so the evaluation may not notice. */
export function warnAboutPixelRange(model: Model, { stored }: QuantizedSource): string[] {
  const declared = readNormalization(model)
  if (!declared) return []
  const {
    divideBy: [divisor = 1],
    mean: [mean = 0],
    std: [std = 1],
  } = declared
  return listInputs(parseDescription(model.dataDescription)).flatMap(({ name, image }, index) => {
    const encoding = listPorts(stored.model, 'inputs').find((port) => !name || port.name === name)?.tensor
      .encoding
    if (!image || !encoding) return []
    const [low, high] = toRange(encoding, readGrid(encoding))
    const black = -mean / std
    const white = ((2 ** image.bitDepth - 1) / divisor - mean) / std
    const overlap =
      (Math.min(high, white) - Math.max(low, black)) / (Math.max(high, white) - Math.min(low, black))
    if (overlap >= MIN_OVERLAP) return []
    return (
      `${formatEntry({ index })}.image gives pixels from ${format(black, white)}, but the quantized input covers ` +
      `${format(low, high)}; set divideBy, mean and std to what the firmware does`
    )
  })
}

function format(...ends: number[]): string {
  return ends.map((end) => Number(end.toPrecision(3))).join(' to ')
}
