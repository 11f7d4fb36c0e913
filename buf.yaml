version: v2
modules:
  - path: libraries/federation/wire
