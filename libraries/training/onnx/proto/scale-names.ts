// Names of the constants that scale a model's input (scaled-input.ts).
export const CENTERS = 'tributary.centers'
export const WIDTHS = 'tributary.widths'
export const SUBSTITUTES = 'tributary.substitutes'
/** With several inputs, each has its own constants. */
export const getScaleName = (constant: string, input: string, inputs: number): string =>
  inputs === 1 ? constant : `${constant}.${input}`
// Names of the constants that return a model's output to the label's units.
export const LABEL_CENTERS = 'tributary.label_centers'
export const LABEL_WIDTHS = 'tributary.label_widths'
// Names of the constants that normalize an image (media-input.ts).
export const PIXEL_DIVISOR = 'tributary.pixel_divisor'
export const PIXEL_MEANS = 'tributary.pixel_means'
export const PIXEL_STDS = 'tributary.pixel_stds'

/** These constants are never trainable, even in a model that stores its weights in Constant nodes. */
export const isScale = (name: string): boolean =>
  [CENTERS, WIDTHS, SUBSTITUTES, LABEL_CENTERS, LABEL_WIDTHS, PIXEL_DIVISOR, PIXEL_MEANS, PIXEL_STDS].some(
    (constant) => name === constant || name.startsWith(`${constant}.`),
  )
