{p4: role, p5: role}
