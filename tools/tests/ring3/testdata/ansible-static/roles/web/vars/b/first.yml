found: b/first
