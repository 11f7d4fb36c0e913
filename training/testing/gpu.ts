/** GPU tests are skipped on other architectures, because onnxruntime-node ships WebGPU only for x64. */
export const LACKS_GPU_PROVIDER = process.arch !== 'x64'
