module: "catalog.localhost"
language: version: "v0.17.0"
