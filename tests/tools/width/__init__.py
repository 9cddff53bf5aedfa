"""Times each feature through each interface, on stores of two sizes. docs/contributor/benchmarking.md describes it."""
