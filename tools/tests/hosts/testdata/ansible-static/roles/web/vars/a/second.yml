found: a/second
