"""A small Oscar shop, which has forked the checkout to take payments, as every real one has."""
