version: v2
plugins:
  - local: ./node_modules/.bin/protoc-gen-ts_proto
    out: libraries/federation/wire/generated
    opt:
      - outputServices=grpc-js
      - env=node
      - esModuleInterop=true
      - importSuffix=.ts
      - forceLong=number
      - oneof=unions-value
      - useExactTypes=false
      - stringEnums=true
      - enumsAsLiterals=true
      - outputJsonMethods=false
      - outputPartialMethods=true
      - removeEnumPrefix=true
      - useOptionals=none
      - unrecognizedEnum=false
