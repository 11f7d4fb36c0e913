// All metrics, in the order in which they are shown.
import { accuracy } from './accuracy.ts'
import { auc } from './auc.ts'
import { averagePrecision } from './average-precision.ts'
import { balancedAccuracy } from './balanced-accuracy.ts'
import { dice } from './dice.ts'
import { loss } from './loss.ts'
import { macroF1 } from './macro-f1.ts'
import { meanAbsoluteError } from './mean-absolute-error.ts'
import { meanIoU } from './mean-iou.ts'
import { meanSquaredError } from './mean-squared-error.ts'
import { r2 } from './r2.ts'
import { rootMeanSquaredError } from './root-mean-squared-error.ts'

export const METRICS = [
  loss,
  accuracy,
  meanAbsoluteError,
  meanSquaredError,
  balancedAccuracy,
  macroF1,
  auc,
  averagePrecision,
  meanIoU,
  dice,
  rootMeanSquaredError,
  r2,
] as const
