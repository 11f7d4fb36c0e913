/** Why tests of the GPU are skipped: onnxruntime-node has its WebGPU provider for x64 alone. */
export const LACKS_GPU_PROVIDER = process.arch !== 'x64'
