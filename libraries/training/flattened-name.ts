/**
 * The graph descriptor's `input.name` starts with this if the model only flattens a sample. The descriptor has no key
 * for that fact, because released training pods reject unknown keys.
 */
export const FLATTENED_INPUT = 'tributary.flattened'
