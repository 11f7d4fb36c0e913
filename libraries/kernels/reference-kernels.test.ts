import { testKernels } from './kernels.case.ts'
import { testNormals } from './noise.case.ts'
import { referenceKernels } from './reference-kernels.ts'

testKernels('plain TypeScript', referenceKernels)
testNormals()
