//! A publish while the agent shuts down is reported as that, and not as a lack of permission.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::net::SocketAddr;
use std::sync::Arc;

use spinglass::Node;
use spinglass_agent::Agent;
use spinglass_doors::{http, sql};
use spinglass_testbed::HANG_LIMIT;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// Sends `request` to a server whose node has left the fleet, and returns the complete response.
async fn response(serve: impl AsyncFnOnce(TcpListener, Agent), request: &[u8]) -> String {
    let address = SocketAddr::from(([127, 0, 0, 1], 0));
    let node = Arc::new(Node::builder().bind(address).start().await.unwrap());
    node.leave(HANG_LIMIT).await.unwrap();
    let listener = TcpListener::bind(address).await.unwrap();
    let mut client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
    client.write_all(request).await.unwrap();
    let mut response = Vec::new();
    tokio::select! {
        () = serve(listener, Agent::new(Arc::downgrade(&node))) => panic!("the server has ended"),
        read = client.read_to_end(&mut response) => read.unwrap(),
    };
    String::from_utf8_lossy(&response).into_owned()
}

#[tokio::test]
async fn an_http_publish_during_shutdown_returns_503() {
    let mut options = http::Options::default();
    options.is_open = true;
    let serve = async |listener, agent| http::serve_agent(listener, agent, options).await;
    let request = b"POST /v1/topics/a HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
    let response = response(serve, request).await;
    assert!(response.starts_with("HTTP/1.1 503"), "{response}");
}

#[tokio::test]
async fn a_sql_notify_during_shutdown_fails_with_admin_shutdown() {
    let (_, access) = watch::channel(sql::Access::default());
    let serve = async |listener, agent| sql::serve_agent(listener, agent, access, true).await;
    // StartupMessage, Query, Terminate.
    let request = b"\0\0\0\x10\0\x03\0\0user\0u\0\0Q\0\0\0\x0dNOTIFY a\0X\0\0\0\x04";
    let response = response(serve, request).await;
    assert!(response.contains("C57P01\0"), "{response:?}");
}
