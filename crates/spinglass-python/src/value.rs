//! Converts arguments and results: payloads, headers, attributes, times and conditions.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::time::Duration;

use bytes::Bytes;
use pyo3::IntoPyObjectExt as _;
use pyo3::exceptions::PyTypeError;
use pyo3::prelude::*;
use pyo3::types::{
    PyBool, PyBytes, PyDateTime, PyDelta, PyDict, PyFloat, PyInt, PyList, PyString, PyTuple,
    PyTzInfo,
};
use spinglass::{Draft, Filter, Row, Time, Value};

use crate::error::{Failure, Result};

/// The deepest nesting of lists that the wire format has.
const LIST_DEPTH_MAX: usize = 4;
/// The cap on duration arguments, in seconds. Longer durations could overflow a clock.
const SECONDS_MAX: f64 = 1e9;

/// A payload that converts to Python `bytes`.
pub(crate) struct Payload(pub(crate) Bytes);

impl<'py> IntoPyObject<'py> for Payload {
    type Target = PyBytes;
    type Output = Bound<'py, PyBytes>;
    type Error = Infallible;

    fn into_pyobject(self, py: Python<'py>) -> std::result::Result<Self::Output, Infallible> {
        Ok(PyBytes::new(py, &self.0))
    }
}

/// A row that converts to a Python `dict`.
pub(crate) struct Fields(pub(crate) Row);

impl<'py> IntoPyObject<'py> for Fields {
    type Target = PyDict;
    type Output = Bound<'py, PyDict>;
    type Error = PyErr;

    fn into_pyobject(self, py: Python<'py>) -> PyResult<Self::Output> {
        let dict = PyDict::new(py);
        for (name, value) in self.0.iter() {
            dict.set_item(name.as_str(), to_python(py, value)?)?;
        }
        Ok(dict)
    }
}

/// A header's or an attribute's value, as an argument.
pub(crate) struct Field(pub(crate) Value);

impl FromPyObject<'_, '_> for Field {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        from_python(&object, 0).map(Self)
    }
}

/// A message to send, extracted from a Python tuple of payload and headers.
pub(crate) struct Content(pub(crate) Draft);

impl FromPyObject<'_, '_> for Content {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        let (payload, headers): (Bound<'_, PyBytes>, BTreeMap<String, Field>) = object.extract()?;
        let mut draft = Draft::from(Bytes::copy_from_slice(payload.as_bytes()));
        for (name, value) in headers {
            draft = draft.header(&name, value.0).map_err(Failure::invalid)?;
        }
        Ok(Self(draft))
    }
}

/// A duration, from a number of seconds.
pub(crate) struct Seconds(pub(crate) Duration);

impl FromPyObject<'_, '_> for Seconds {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        let seconds: f64 = object.extract()?;
        if seconds.is_nan() || seconds < 0.0 {
            let text = format!("invalid duration {seconds}: use 0 or more seconds");
            return Err(Failure::invalid(text).into());
        }
        Ok(Self(Duration::from_secs_f64(seconds.min(SECONDS_MAX))))
    }
}

pub(crate) fn filter(condition: Option<&str>) -> Result<Option<Filter>> {
    condition.map(Filter::parse).transpose().map_err(Failure::invalid)
}

fn epoch(py: Python<'_>) -> PyResult<Bound<'_, PyDateTime>> {
    PyDateTime::new(py, 1970, 1, 1, 0, 0, 0, 0, Some(&*PyTzInfo::utc(py)?))
}

fn microsecond(py: Python<'_>) -> PyResult<Bound<'_, PyDelta>> {
    PyDelta::new(py, 0, 0, 1, false)
}

fn to_python<'py>(py: Python<'py>, value: &Value) -> PyResult<Bound<'py, PyAny>> {
    match value {
        Value::Null => Ok(py.None().into_bound(py)),
        Value::Bool(value) => value.into_bound_py_any(py),
        Value::Int(value) => value.into_bound_py_any(py),
        Value::Float(value) => value.get().into_bound_py_any(py),
        Value::Text(text) => (**text).into_bound_py_any(py),
        Value::Bytes(bytes) => Ok(PyBytes::new(py, bytes).into_any()),
        // A sender's time beyond the range of `datetime` must not break the reader.
        Value::Time(Time(micros)) => {
            epoch(py)?.add(microsecond(py)?.mul(micros)?).or_else(|_| micros.into_bound_py_any(py))
        }
        Value::List(items) => {
            let items = items.iter().map(|item| to_python(py, item));
            items.collect::<PyResult<Vec<_>>>()?.into_bound_py_any(py)
        }
    }
}

fn from_python(object: &Bound<'_, PyAny>, depth: usize) -> PyResult<Value> {
    let py = object.py();
    Ok(if object.is_none() {
        Value::Null
    } else if object.is_instance_of::<PyBool>() {
        Value::Bool(object.extract()?)
    } else if object.is_instance_of::<PyInt>() {
        Value::Int(object.extract().map_err(|_| Failure::invalid("an int must fit 64 bits"))?)
    } else if object.is_instance_of::<PyFloat>() {
        Value::float(object.extract()?)
    } else if object.is_instance_of::<PyString>() {
        Value::text(object.extract()?)
    } else if object.is_instance_of::<PyBytes>() {
        Value::bytes(object.extract()?)
    } else if object.is_instance_of::<PyList>() || object.is_instance_of::<PyTuple>() {
        if depth == LIST_DEPTH_MAX {
            return Err(Failure::invalid(format!("lists nest at most {depth} deep")).into());
        }
        let items = object.try_iter()?.map(|item| from_python(&item?, depth + 1));
        Value::List(items.collect::<PyResult<_>>()?)
    } else if object.is_instance_of::<PyDateTime>() {
        let naive = |_| Failure::invalid("a datetime needs a time zone");
        let since = object.sub(epoch(py)?).map_err(naive)?;
        Value::Time(Time(since.floor_div(microsecond(py)?)?.extract()?))
    } else if let Ok(plain) = object.call_method0("tolist")
        && !plain.hasattr("tolist")?
    {
        // An array or a scalar of numpy.
        from_python(&plain, depth)?
    } else {
        return Err(PyTypeError::new_err(format!(
            "a value must be None, bool, int, float, str, bytes, datetime or a list, not {}",
            object.get_type().name()?
        )));
    })
}
