role: &r t
version: 1
description: *r
resources: []
