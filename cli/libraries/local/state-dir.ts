/** Starts the name of a run's state directory. */
export const STATE_DIR_PREFIX = 'tributary-run-'
