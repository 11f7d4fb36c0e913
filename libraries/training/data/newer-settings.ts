/* Recognizes the data settings that older releases lack. */
import type { PlannedInputs } from './planned-inputs.ts'

interface Settings {
  readonly columns?: readonly { readonly size?: number | undefined }[] | undefined
}

const OUTPUT_FIELDS = { steps: 'steps', labelScale: 'scale', ignore: 'ignore', reconstruct: 'reconstruct' }

/** Returns the EdgeModel's fields behind the settings of a PlannedData that 0.2.0 and older lack. */
export function listNewerSettings(planned: Settings): string[] {
  const outputs = Object.entries(OUTPUT_FIELDS).filter(([key]) => key in planned)
  const hasArrays = planned.columns?.some(({ size }) => size !== undefined) === true
  return [
    ...['image', 'audio'].filter((key) => key in planned).map((key) => `spec.inputs[0].${key}`),
    ...(hasArrays ? ['spec.inputs[0].columns[].size'] : []),
    ...outputs.map(([, field]) => `spec.outputs[0].${field}`),
  ]
}

/** Like `listNewerSettings`, for the input settings that 0.3.0 lacks. */
export function listNamedInputSettings(planned: PlannedInputs): string[] {
  return [
    ...(planned.inputs ? ['spec.inputs[].name'] : []),
    ...(planned.columns?.some(({ padding }) => padding) ? ['spec.inputs[].columns[].padding'] : []),
  ]
}
