package discover

// Applications returns the application of each installed package. It is named like the role that Survey would write for it.
func Applications(h Host) (map[string]string, error) {
	m := &Machine{host: h, installed: readInstallation(h)}
	err := m.readPackages()
	names := map[string]string{}
	for name, p := range m.packages {
		names[name] = RoleName(m.titleOf(m.asked(p)))
	}
	return names, err
}

// UFWRules returns the saved rules of ufw in words, each with the id by which Take declares it.
func UFWRules(h Host) (map[string]string, error) {
	saved, err := (&Machine{host: h}).readUFW()
	ids := map[string]string{}
	for _, rule := range savedRules(saved) {
		ids[rule.String()] = ruleResource(rule).ID()
	}
	return ids, err
}
