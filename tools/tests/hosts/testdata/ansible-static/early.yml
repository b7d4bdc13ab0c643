{early: loaded, p1: included, p2: included, p3: included}
