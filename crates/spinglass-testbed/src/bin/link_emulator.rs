//! An emulated link between two existing namespaces, for `tests/testbed/fixtures.py`.
//!
//! It prints a line when both interfaces are up, and runs until its standard input ends.

#[cfg(target_os = "linux")]
fn main() -> Result<(), Box<dyn std::error::Error>> {
    use std::io;
    use std::time::Duration;

    use spinglass_testbed::{Link, Namespace, Shape};

    let words: Vec<String> = std::env::args().skip(1).collect();
    let [near, near_name, far, far_name, delay, rate, queue, loss] = words.as_slice() else {
        let ends = "NAMESPACE INTERFACE NAMESPACE INTERFACE";
        return Err(format!("usage: link-emulator {ends} DELAY_S BITS_PER_S QUEUE_S LOSS").into());
    };
    let shape = Shape::default()
        .delay(Duration::try_from_secs_f64(delay.parse()?)?)
        .rate(rate.parse()?, Duration::try_from_secs_f64(queue.parse()?)?)
        .loss(loss.parse()?);
    let near = Namespace::existing(near).interface(near_name);
    let _link = Link::new(near, Namespace::existing(far).interface(far_name), shape);
    println!("up");
    io::copy(&mut io::stdin(), &mut io::sink())?;
    Ok(())
}

#[cfg(not(target_os = "linux"))]
fn main() -> Result<(), &'static str> {
    Err("network namespaces need Linux")
}
