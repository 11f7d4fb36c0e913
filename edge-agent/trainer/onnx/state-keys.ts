// Names of the personal vectors in the client state. In their own file, so that the main thread loads no ONNX Runtime.

/** State key of the local parameters' values, concatenated. */
export const LOCAL_PARAMETERS = 'localParameters'
/** State key of the personal model's parameters. */
export const PERSONAL_MODEL = 'personalModel'
