package agent

// This file says when something at a path has changed, without looking again and again:
//
//	w, err := newWatcher(func(why string) { … }) // changes were lost, so look at everything
//	w.Path("/etc/motd", func() { … })
//	w.Tree("/etc/systemd/system", func() { … })
//	w.Start()
//	defer w.Close()
//
// It watches the directories on the way to a path, and not the file itself: a file that is replaced is another one. It does not see a
// write through a hard link in another directory, a write to mapped memory, what other machines change on a network file system, and
// what is mounted over a path. So look at everything from time to time.
