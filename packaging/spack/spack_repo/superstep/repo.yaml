repo:
  namespace: superstep
  api: v2.0
