{early: default, p6: default}
