// Names of the constants that scale a model's input (scaled-input.ts).
export const CENTERS = 'tributary.centers'
export const WIDTHS = 'tributary.widths'
export const SUBSTITUTES = 'tributary.substitutes'

/** These constants are never trainable, even in a model that stores its weights in Constant nodes. */
export const isScale = (name: string): boolean => [CENTERS, WIDTHS, SUBSTITUTES].includes(name)
