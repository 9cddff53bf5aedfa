"""Times each feature through each interface, on stores of two sizes. docs/benchmarking.md describes it."""
